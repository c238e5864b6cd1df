/**
 * Entry point of the agent, the helper program that starts and stops peers on another machine (a host). The launcher, which the user
 * started with `--hosts`, sends the agent to the host over ssh as one module (../login.ts). The agent serves a HostAgent on its standard
 * streams only, and exits when the connection ends. The peers that the agent started keep running.
 */
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { homeFolder } from '../../platform/node/data-folder.ts'
import { Channel } from '../channel.ts'
import { HostAgent } from './host.ts'

const agent: HostAgent = new HostAgent(join(homeFolder(), '.grapevine', 'hosts'), {
  ended: (...args) => channel.tell('ended', ...args),
  carry: (...args) => channel.tell('carry', ...args),
})
const channel: Channel = new Channel(process.stdout, agent)
const leave = () => void agent.close().finally(() => process.exit())

createInterface({ input: process.stdin })
  .on('line', (line) => channel.take(line))
  .on('close', leave)
process.stdout.on('error', leave)
// Without a listener, SIGUSR1 opens Node's debugger to every user of this machine.
for (const signal of ['SIGHUP', 'SIGTERM', 'SIGUSR1', 'SIGUSR2']) process.on(signal, leave)
channel.tell('ready')
