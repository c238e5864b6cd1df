import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

/** The files of grapevine-rl/policy by their paths, as a bundler makes them. */
export async function policyBundle(): Promise<Map<string, string>> {
  const inSource = (path: string) => fileURLToPath(new URL(`../../src/${path}`, import.meta.url))
  const { outputFiles } = await build({
    entryPoints: [inSource('policy.ts'), inSource('policy-kernels.ts')],
    outdir: '/',
    bundle: true,
    minify: true,
    format: 'esm',
    platform: 'browser',
    external: ['./policy-kernels.ts'],
    alias: { 'node:fs': inSource('platform/browser/substitutes/files.ts') },
    write: false,
    logLevel: 'silent',
  })
  return new Map(outputFiles.map(({ path, text }) => [path.replace('kernels.js', 'kernels.ts'), text]))
}
