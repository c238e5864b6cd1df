/**
 * Counts the peers that `--hosts`, torchrun or srun start, so that each peer can plan for their number and for its share of its machine.
 * These counts are never part of the run's manifest. An environment variable that is not a valid count is ignored.
 */
import type { GivenSettings } from '../flags.ts'
import { MAX_EXPECTED_PEERS } from '../limits.ts'
import { coresOfEach, isLocal } from './hosts.ts'
import type { Variables } from './rendezvous.ts'

/**
 * The number of peers that will train, or null if neither `--hosts` nor a scheduler gives that number. `--expect` overrides a number that
 * they give.
 */
export function plannedPeersOf(given: GivenSettings, { WORLD_SIZE, SLURM_STEP_NUM_TASKS }: Variables): number | null {
  const launched = given.hosts?.reduce((sum, { peers }) => sum + peers, given.observe === true ? 0 : 1)
  const ranks = countOf(WORLD_SIZE) ?? countOf(SLURM_STEP_NUM_TASKS)
  const counted = launched ?? (given.rendezvous === undefined ? given['planned-peers'] : ranks) ?? null
  return counted === null ? null : (given.expect ?? Math.min(counted, MAX_EXPECTED_PEERS))
}

/**
 * The number of peers on this machine, including this peer, and this peer's share of the `available` cores. SLURM may already have bound
 * the process to that share.
 */
export function shareOfMachine(given: GivenSettings, variables: Variables, available: number): { localPeers: number; cores: number } {
  const { LOCAL_WORLD_SIZE, SLURM_CPUS_ON_NODE, SLURM_CPUS_PER_TASK, SLURM_PROCID = '0', SLURM_PTY_PORT } = variables
  const ofTorchrun = countOf(LOCAL_WORLD_SIZE)
  // Under `srun --pty bash`, only task 0 runs, so it need not share the cores. A further srun inside that shell inherits SLURM_PTY_PORT,
  // and is recognised by its use of `--rendezvous`.
  const isShell = SLURM_PTY_PORT !== undefined && SLURM_PROCID === '0' && (given.rendezvous === undefined || ofTorchrun !== null)
  const tasks = isShell ? 1 : slurmTasks(variables)
  const stated = isShell ? null : countOf(SLURM_CPUS_PER_TASK)
  const ofTask = tasks === null ? available : (stated ?? coresOfEach(countOf(SLURM_CPUS_ON_NODE) ?? available, tasks))
  // Scripts often copy srun's task count into torchrun's LOCAL_WORLD_SIZE, so take the larger of the two numbers, and not their product.
  const localPeers = Math.max(tasks ?? 1, ofTorchrun ?? 1) * (given['local-peers'] ?? 1 + (given.hosts?.find(isLocal)?.peers ?? 0))
  return { localPeers, cores: given.cores ?? coresOfEach(Math.min(available, ofTask), localPeers / (tasks ?? 1)) }
}

/** This peer's place among the peers on its machine, from 0. */
export function localRankOf(given: GivenSettings, { LOCAL_RANK, SLURM_LOCALID }: Variables): number {
  return given['local-rank'] ?? countOf(LOCAL_RANK ?? SLURM_LOCALID) ?? 0
}

/**
 * The number of SLURM tasks on this node, or null outside srun. `2(x3),1` means two tasks on each of three nodes, and one on the fourth.
 */
function slurmTasks({ SLURM_STEP_TASKS_PER_NODE = '', SLURM_NODEID = '0' }: Variables): number | null {
  let nodes = 0
  for (const [, tasks, times = 1] of SLURM_STEP_TASKS_PER_NODE.matchAll(/(\d+)(?:\(x(\d+)\))?/g)) {
    nodes += Number(times)
    if (Number(SLURM_NODEID) < nodes) return countOf(tasks)
  }
  return null
}

function countOf(text = ''): number | null {
  return /^[1-9]\d{0,5}$/.test(text) ? Number(text) : null
}
