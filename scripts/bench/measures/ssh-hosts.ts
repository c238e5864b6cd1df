/** Real sshd servers for a benchmark, each in a network namespace with an empty home folder. Needs root and the server of OpenSSH. */

import type { TestContext } from 'node:test'
import { ownPackage } from '../../../src/launch/package.ts'
import { FakeHosts } from '../../../test/support/hosts.ts'
import { NatNetwork } from '../../../test/support/nat.ts'
import { NAMES, startServers } from '../../../test/support/sshd.ts'
import { inCheckout } from './command.ts'

export interface SshHosts {
  /** The home folders lie below `homes.root`, which is removed at the end. */
  readonly homes: FakeHosts
  /** The value for GRAPEVINE_SSH. */
  readonly ssh: string
  /** The words that run a program on the launcher's machine. */
  readonly before: readonly string[]
  /** Its `after` takes further work to do at the end. */
  readonly context: Pick<TestContext, 'after'>
  /** The name of a host's network namespace. */
  namespaceOf(host: string): string
}

/** Hosts share this machine's disk, so the benchmarks' and examples' files are hidden from them. They have only what was copied. */
const WITHOUT_SCRIPTS = ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs hidden "$0" && exec "$@"', inCheckout('scripts')]

/** Runs `work` with the hosts a, b and c, and then removes them and their processes. */
export async function onSshHosts(work: (hosts: SshHosts) => Promise<void>): Promise<void> {
  using ending = new DisposableStack()
  // Peers on hosts outlive their launcher, so they must also be removed after Ctrl-C.
  process.once('SIGINT', () => process.exit(1)).once('exit', () => ending.dispose())
  const context = { after: (cleanUp: unknown) => ending.defer(cleanUp as () => void) }
  const network = ending.adopt(new NatNetwork(), (made) => made.remove())
  const homes = new FakeHosts(context)
  const namespaces: string[] = []
  const open = () => {
    const { before, host } = network.open()
    namespaces.push(before.at(-1)!)
    return { before: [...before, ...WITHOUT_SCRIPTS], host }
  }
  const ssh = await startServers(context, { open }, homes)
  // A clone builds its package for the hosts once, which an installed Grapevine need not do.
  await ownPackage()
  await work({ homes, ssh, before: network.open().before, context, namespaceOf: (host) => namespaces[NAMES.indexOf(host)]! })
}
