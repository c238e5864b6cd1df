/**
 * Chooses how much a group enlarges its minibatches and its rollout. Larger ones need fewer all-reduces for the same steps, but more steps
 * for the same return (learn/sizes/sizes.ts). Each member says what it would choose, and all derive the same growth from that.
 */
import { groupGrowths, growthsOf } from '../learn/sizes/sizes.ts'
import type { GroupDescription } from '../ports/group.ts'
import type { MemberStatus } from '../wire/group/messages.ts'
import { againstGroup } from './choose.ts'
import { type GroupFacts, groupMs, workMs } from './group-time.ts'

/** Another growth must save this share of the time, because a change allocates rollouts and may recreate environments. */
const LEAST_SAVING = 0.03

/** The steps of an iteration that is described as `next` without growth. */
export function grownSteps(next: GroupDescription, growth: number): number {
  return Math.max(next.steps, growth * (next.growing?.rollout ?? 0))
}

/** `facts` with the all-reduces that its steps take in iterations like `next`, enlarged by `growth`. */
function withGrowth(facts: GroupFacts, next: GroupDescription, growth: number): GroupFacts {
  const updates = (next.updates * facts.steps) / next.steps / growth
  // Each iteration also has one exchange of the members' statuses, which `exchanges` does not count.
  const others = ((1 + next.exchanges - next.updates) * facts.steps) / grownSteps(next, growth)
  return { ...facts, growth, updates, exchanges: updates + others - 1 }
}

/**
 * `facts` with the growth that reaches the same return soonest, among those with which this peer may join the group. If there is no such
 * growth, all compete. `before` is this peer's previous choice.
 */
export function withBestGrowth(facts: GroupFacts, next: GroupDescription, before = 1): GroupFacts {
  const all = [facts.ownMs, ...facts.othersMs]
  const largestShare = workMs(all) / Math.min(...all)
  const possible = growthsOf(next.growing, (next.growing?.room ?? 0) / largestShare).map(({ growth, cost }) => ({
    ...withGrowth(facts, next, growth),
    cost,
  }))
  const admitting = possible.filter((each) => againstGroup(each) === null)
  const msOf = (each: (typeof possible)[number]): number => groupMs(all, each) * each.cost * (each.growth === before ? 1 - LEAST_SAVING : 1)
  return (admitting.length > 0 ? admitting : possible).reduce((best, each) => (msOf(each) < msOf(best) ? each : best))
}

/** The largest growth that a member wants, as far as every member's share then fits into its memory. */
export function agreedGrowth(members: readonly Pick<MemberStatus, 'growth' | 'share'>[]): number {
  const wanted = Math.max(...members.map(({ growth }) => growth?.wanted ?? 1))
  return groupGrowths(Math.min(wanted, ...members.map(({ growth, share }) => (growth ? growth.room / share : 1)))).at(-1) ?? 1
}
