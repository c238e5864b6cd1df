/**
 * Chooses `maxRows`, the padded length of Sequence observations, from the longest sequence that random actions produce. A whole episode is
 * played if that is cheap, because a sequence such as a queue may grow during the episode.
 */
import { seededRandom } from '../../util/random.ts'
import { presentRows } from '../contract/columns.ts'
import { SURVEY_ROWS_STEPS, SURVEY_STEPS } from '../contract/limits.ts'
import { defaultMaxRows } from '../contract/options/max-rows.ts'
import { spansOf } from '../contract/spans.ts'
import type { VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { type Sampling, sampleVector } from './random-play.ts'

/** Returns the default `maxRows`, and closes `vector`, which must hold one instance. The steps end early if `continues` returns false. */
export function surveyedMaxRows(
  vector: VectorEnvironment,
  { seed, nowMs, continues }: Pick<Sampling, 'seed' | 'nowMs' | 'continues'>,
): number {
  const { observationSpace: space, count, team } = vector
  const sequences = spansOf(space).filter(({ rows }) => rows?.isSequence)
  let [most, heard, hasEnded] = [0, 0, false]
  const hear = (out: VectorBuffers) => {
    heard++
    for (let row = 0; row < count; row++) {
      const isOver = (out.terminated[row]! | out.truncated[row]!) !== 0
      hasEnded ||= team === undefined ? isOver : team.over[row] === 1
      for (const values of [...(team?.present[row] === 0 ? [] : [out.observations]), ...(isOver ? [out.finalObservations] : [])])
        for (const { from, rows } of sequences) most = Math.max(most, presentRows(values, row * space.low.length + from, rows!))
    }
  }
  try {
    const wantsMore = () => (heard <= SURVEY_STEPS || !hasEnded) && continues()
    sampleVector(vector, { seed, random: seededRandom(seed, 'survey', count), steps: SURVEY_ROWS_STEPS, nowMs, continues: wantsMore, hear })
    return defaultMaxRows(most, vector)
  } finally {
    vector.close()
  }
}
