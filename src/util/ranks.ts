/**
 * Finds how many processes torchrun or srun started on this node, and each one's share of the cores. The functions are pure. An environment
 * variable that is not a valid count is ignored.
 */

type Variables = Readonly<Record<string, string | undefined>>

/**
 * The number of processes on this node, including this one. Scripts often copy srun's number into torchrun's variable, so the larger of the
 * two is used, and not their product.
 */
export function ranksOnNode(variables: Variables): number {
  return Math.max(slurmTasks(variables) ?? 1, countOf(variables.LOCAL_WORLD_SIZE) ?? 1)
}

/** The number of processes on all nodes, or null outside torchrun and srun. */
export function ranksInJob({ WORLD_SIZE, SLURM_STEP_NUM_TASKS }: Variables): number | null {
  return countOf(WORLD_SIZE) ?? countOf(SLURM_STEP_NUM_TASKS)
}

/** This process's share of the `available` cores, or null if it has them all. SLURM may already have bound each task to its share. */
export function coresOfRank(available: number, variables: Variables): number | null {
  const tasks = slurmTasks(variables)
  const ranks = ranksOnNode(variables)
  if (tasks === null) return ranks === 1 ? null : shareOf(available, ranks)
  const ofTask = countOf(variables.SLURM_CPUS_PER_TASK) ?? shareOf(countOf(variables.SLURM_CPUS_ON_NODE) ?? available, tasks)
  return ranks === 1 && ofTask >= available ? null : shareOf(Math.min(available, ofTask), ranks / tasks)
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

function shareOf(cores: number, ranks: number): number {
  return Math.max(1, Math.floor(cores / ranks))
}

function countOf(text = ''): number | null {
  return /^[1-9]\d{0,5}$/.test(text) ? Number(text) : null
}
