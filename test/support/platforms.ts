/** What scripts/setup-platforms.sh installs, as programs that tests start. In CI nothing is skipped: what is missing fails. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

export const PLATFORMS = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'grapevine-ci/platforms')

const reason = (isThere: boolean, what: string): string | false =>
  !isThere && process.env.CI !== 'true' && `no ${what}; install it with: bash scripts/setup-platforms.sh`

/** For the option `skip` of a test. */
export function without(part: 'nodes' | 'arm' | 'wine' | 'python'): string | false {
  const what = { nodes: 'newer Node', arm: 'Node for Arm', wine: 'Wine', python: 'Python for Windows' }[part]
  return reason(existsSync(join(PLATFORMS, `${part}.done`)), what)
}

export const FIREFOX = process.env.FIREFOX ?? 'firefox-esr'

export function withoutFirefox(): string | false {
  return reason(spawnSync(FIREFOX, ['--version']).status === 0, FIREFOX)
}

/** Nodes beside the one that runs the tests, the newest last. */
export function otherNodes(): string[] {
  const folder = join(PLATFORMS, 'nodes')
  return readdirSync(folder)
    .sort()
    .map((version) => join(folder, version, 'node'))
}

/** In the shape that `TestDaemon.spawn` takes. There is no binfmt handler, so this Node cannot start itself again. */
export const ARM = { before: ['qemu-aarch64-static', '-L', '/usr/aarch64-linux-gnu'], node: join(PLATFORMS, 'arm/node') }
