/**
 * Gives the facts of any release's policy file today's form. Only the decoded value changes, never the file. python/grapevine/_upgrade.py
 * does the same for Python's loader.
 */
import type { ObservationStage, PolicyFacts } from '../ports/policy.ts'

type Wrapper = PolicyFacts['wrappers'][number]

export function upgradePolicy(facts: PolicyFacts): PolicyFacts {
  // The wrappers have not been validated, because acting does not need them.
  const wrappers = Array.isArray(facts.wrappers) ? facts.wrappers.map(withoutKeepsEnds) : undefined
  // Releases before 0.3.0 did not store the factor by which they had divided rewards.
  const lacksScale = facts.rewardScale === undefined && wrappers?.some((wrapper) => wrapper?.id === 'normaliseRewards')
  return { ...facts, observe: facts.observe.map(withConstants), ...(wrappers && { wrappers }), ...(lacksScale && { rewardScale: null }) }
}

/** From late 0.4.0 to 0.9.0, normaliseValues had this option for what it now always does. */
function withoutKeepsEnds(wrapper: Wrapper): Wrapper {
  const { keepsEnds, ...options } = wrapper?.options ?? {}
  return keepsEnds === undefined ? wrapper : { ...wrapper, options }
}

/** Releases up to 0.5.0 did not list the inputs that never varied. While those keep their values, listing them changes no action. */
function withConstants(stage: ObservationStage): ObservationStage {
  if ((stage.kind !== 'normalise' && stage.kind !== 'normaliseRows') || stage.constants) return stage
  const constants = stage.variance.flatMap((variance, at) => (variance === 0 ? { at, name: `observation[${at}]` } : []))
  return constants.length === 0 ? stage : { ...stage, constants }
}
