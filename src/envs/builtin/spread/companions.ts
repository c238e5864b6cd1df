/**
 * The single-environment form of Spread-v0: the caller controls the first agent, and the two others follow a scripted policy
 * (heuristic.ts). The spaces are those of one row of the vector form, so a policy trained on the vector form can play here.
 */

import { sizeOf } from '../../contract/spaces.ts'
import type { Rows } from '../rows.ts'
import { coverLandmark } from './heuristic.ts'
import { AGENTS } from './spread.ts'

/** Turns `rows`, which must hold exactly one Spread-v0 environment, into a single row for its first agent. */
export function withCompanions(rows: Rows): Rows {
  const width = sizeOf(rows.observationSpace)
  const observations = new Float32Array(AGENTS * width)
  const rewards = new Float32Array(AGENTS)
  const terminated = new Uint8Array(AGENTS)
  const actions = new Int32Array(AGENTS)
  return {
    count: 1,
    agents: 1,
    observationSpace: rows.observationSpace,
    actionSpace: rows.actionSpace,
    memory: rows.memory,
    seed: (_row, seed) => rows.seed(0, seed),
    begin: () => rows.begin(0),
    observe: (_row, out, at) => rows.observe(0, out, at),
    step(given, out, reward, over) {
      actions[0] = given[0]!
      for (let agent = 1; agent < AGENTS; agent++) {
        rows.observe(agent, observations, agent * width)
        actions[agent] = coverLandmark(observations, agent * width)
      }
      rows.step(actions, observations, rewards, terminated)
      rows.observe(0, out, 0)
      reward[0] = rewards[0]!
      over[0] = terminated[0]!
    },
    render: () => rows.render(0),
  }
}
