/** Dispatch with a Sequence of servers, whose number changes between episodes. A mask forbids the actions beyond the last server. */
import type { Environment } from '../../../src/envs/types.ts'
import { argmax, between, type SmallTask, times } from '../small/task.ts'
import { chance } from '../tasks/chance.ts'
import { USUAL } from './tasks.ts'

const ACTIONS = 30

type Server = [backlog: number, speed: number, job: number]

function servers(least: number, most: number): () => Environment {
  return () => {
    let random = chance(0)
    let rows: Server[] = []
    const seen = () => ({ observation: rows, info: { actionMask: times(ACTIONS, (i) => Number(i < rows.length)) } })
    // The registry flattens these declared spaces, which the type of a flat environment does not describe.
    return {
      observationSpace: { kind: 'sequence', space: { kind: 'box', shape: [3], low: 0, high: Infinity } },
      actionSpace: { kind: 'discrete', n: ACTIONS },
      reset({ seed }: { seed?: number } = {}) {
        if (seed !== undefined) random = chance(seed)
        const length = Math.floor(between(random, least, most + 1))
        rows = Array.from({ length }, () => [between(random, 0, 30), between(random, 0.5, 3), 10])
        return seen()
      },
      step(server: number) {
        rows[server]![0] += rows[server]![2]
        const [wait, job] = [rows[server]![0] / rows[server]![1], between(random, 2, 18)]
        rows = rows.map(([backlog, speed]) => [Math.max(0, backlog - (6 * speed) / rows.length), speed, job])
        return { ...seen(), reward: -wait, terminated: false, truncated: false }
      },
      close() {},
    } as unknown as Environment
  }
}

const TRAINED: SmallTask = {
  ...{ ...USUAL, make: servers(4, 10) },
  reference: (rows) => argmax((rows as unknown as Server[]).map(([backlog, speed, job]) => -(backlog + job) / speed)),
  baseline: (rows, random) => Math.floor(rows.length * random()),
}

/** Both train on 4 to 10 servers. */
export const SEQUENCES: Readonly<Record<string, SmallTask>> = {
  ServersOn10: { ...TRAINED, makeEvaluated: servers(10, 10) },
  ServersOn30: { ...TRAINED, makeEvaluated: servers(30, 30) },
}
