/**
 * The launcher's link to the host `localhost`. The `HostAgent`, which starts and stops a host's peers, runs in this process and needs no
 * ssh.
 */
import { join } from 'node:path'
import type { Calls } from './channel.ts'
import { HostAgent, type HostNews } from './host/host.ts'
import { PROGRAM } from './package.ts'
import type { Link } from './ssh.ts'

/** Creates the link to localhost. Nothing is copied, because local peers use the launcher's own Grapevine and environment files. */
export function localLink(folder: string, news: HostNews): Link {
  const agent = new HostAgent(join(folder, 'hosts'), news, { program: PROGRAM, cwd: process.cwd(), env: process.env })
  const call = (async (name, ...args) => Reflect.apply(agent[name], agent, args)) as Calls<HostAgent>
  return { call, tell: async () => undefined, ended: new Promise(() => undefined), close: () => agent.close() }
}
