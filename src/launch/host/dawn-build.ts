/** Tells which build of Dawn, the library behind the engine `webgpu`, this host could use. The launcher copies only that one (../dawn.ts). */
import { mayHaveGpu } from '../../engines/webgpu/presence.ts'
import { DAWN_OLDEST_GLIBC } from '../limits.ts'

/** The name of the build's folder in the package `webgpu`. Null if this machine has no use for Dawn, or cannot load it. */
export function usableDawnBuild(): string | null {
  if (!mayHaveGpu()) return null
  if (process.platform === 'darwin') return 'darwin-universal'
  return process.platform === 'linux' && hasRecentGlibc() ? `linux-${process.arch}` : null
}

/** False also on a system with another C library, such as Alpine. */
function hasRecentGlibc(): boolean {
  const { header } = process.report.getReport() as { readonly header: { readonly glibcVersionRuntime?: string } }
  return (header.glibcVersionRuntime ?? '0').localeCompare(DAWN_OLDEST_GLIBC, 'en', { numeric: true }) >= 0
}
