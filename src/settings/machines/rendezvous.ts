/**
 * Resolves `--rendezvous`, the address at which the processes of one job meet. It is either given, or derived from the environment
 * variables of a scheduler (torchrun, SLURM or Kubernetes). No host name is looked up.
 */

import { isLoopback, readAddress, withLoopbackIp } from '../../util/addresses/address.ts'
import { flag } from '../../util/advice.ts'
import type { Faults } from '../faults.ts'
import type { GivenSettings } from '../flags.ts'

export interface Rendezvous {
  /** A name or an IP address. */
  readonly host: string
  readonly port: number
  /** The host and port as a multiaddr. */
  readonly address: string
  /** Whether the peers must listen beyond this machine to reach each other. */
  readonly lan: boolean
  /** Whether the user gave the run's seed. A random seed differs between the processes, and so is not compared. */
  readonly seeded: boolean
}

export type Variables = Readonly<Record<string, string | undefined>>

/** The range of ports that `auto` chooses from. It lies above the ports of common services, and below Linux's ephemeral ports. */
const FIRST_AUTO_PORT = 20_000
const AUTO_PORTS = 10_000

/** Resolves `--rendezvous`. Returns null if the flag was not given, or if it is invalid, in which case a fault is added. */
export function rendezvousOf(
  given: Pick<GivenSettings, 'rendezvous' | 'swarm-key' | 'allow' | 'trust' | 'seed'>,
  variables: Variables,
  faults: Faults,
): Rendezvous | null {
  if (given.rendezvous === undefined) return null
  const refuse = (why: string) => {
    faults.add('usage', `${flag('rendezvous')} ${why}`)
    return null
  }
  const text = given.rendezvous === 'auto' ? scheduled(variables) : given.rendezvous
  if (text === null)
    return refuse('auto found no scheduler: neither MASTER_ADDR, SLURM_JOB_NODELIST nor JOB_COMPLETION_INDEX is set; give HOST:PORT.')
  const read = readAddress(text, 'dial')
  if ('fault' in read) return refuse(`needs HOST:PORT or auto, and "${text}" is no address: ${read.fault}`)
  if (read.peer !== null) return refuse('needs HOST:PORT without a peer id, since any of the processes may take the address.')
  const lan = !isLoopback(read.target)
  if (lan && given['swarm-key'] === undefined && given.allow === undefined && given.trust !== true)
    return refuse(
      `${text} lets anybody on that network into the run; create a key with grapevine keygen, and add ${flag('swarm-key', 'FILE')}.`,
    )
  const address = withLoopbackIp(read.target)
  const [, , host, , port] = address.split('/')
  return { host: host!, port: Number(port), address, seeded: given.seed !== undefined, lan }
}

/** HOST:PORT of the first machine of the scheduler's job, or null outside a job. */
function scheduled(variables: Variables): string | null {
  const { MASTER_ADDR, MASTER_PORT, SLURM_JOB_ID, JOB_COMPLETION_INDEX, HOSTNAME } = variables
  const port = FIRST_AUTO_PORT + ((Number(SLURM_JOB_ID) || 0) % AUTO_PORTS)
  // torchrun itself listens on MASTER_PORT, so the next port is used.
  if (MASTER_ADDR) return `${MASTER_ADDR.includes(':') ? `[${MASTER_ADDR}]` : MASTER_ADDR}:${MASTER_PORT ? Number(MASTER_PORT) + 1 : port}`
  const nodes = variables.SLURM_STEP_NODELIST || variables.SLURM_JOB_NODELIST || variables.SLURM_NODELIST
  if (nodes) return `${firstNode(nodes)}:${port}`
  // The pods of a Kubernetes indexed Job are named JOB-INDEX, and are found through a headless Service with the Job's name.
  const job = JOB_COMPLETION_INDEX ? /^(.+)-\d+$/.exec(HOSTNAME ?? '')?.[1] : undefined
  return job === undefined ? null : `${job}-0.${job}:${port}`
}

/** The first node of a SLURM host list such as `gpu[03-05,7],cpu1`. */
function firstNode(list: string): string {
  return list.replace(/\[(\d+)[^\]]*\]/g, '$1').split(',')[0]!
}
