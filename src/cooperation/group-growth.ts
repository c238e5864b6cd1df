/**
 * Chooses the "growth" of a group of peers that average gradients: the factor by which the group enlarges its minibatches and its rollout.
 * Larger minibatches need fewer all-reduces per environment step, but more steps to reach the same return (learn/sizes/sizes.ts). Each
 * member reports the factor that it prefers, and all members derive the same factor from those reports.
 *
 * An iteration has environment `steps`, gradient `updates`, and all-reduces of any kind (`exchanges`). `growing.rollout` is the rollout
 * before it is enlarged, and `room` is how many times that fits into a member's memory. `ownMs` and `othersMs` are the members' times for
 * an iteration alone, and `cost` is the factor by which a growth raises the steps needed.
 */
import { groupGrowths, growthsOf, rolloutCostOf } from '../learn/sizes/sizes.ts'
import type { GroupDescription } from '../ports/group.ts'
import type { MemberStatus } from '../wire/group/messages.ts'
import { againstGroup } from './choose.ts'
import { type GroupFacts, groupMs, workMs } from './group-time.ts'

/**
 * A new growth factor must save at least this fraction of the time, because switching reallocates rollouts and may recreate environments.
 */
const LEAST_SAVING = 0.03

/** The environment steps per iteration with the factor `growth`. `next` describes the iteration before it is enlarged. */
export function grownSteps(next: GroupDescription, growth: number): number {
  return Math.max(next.steps, growth * (next.growing?.rollout ?? 0))
}

/**
 * Returns `facts` with the numbers of updates and all-reduces that `facts.steps` steps need if the iteration `next` is enlarged by
 * `growth`.
 */
function withGrowth(facts: GroupFacts, next: GroupDescription, growth: number): GroupFacts {
  const updates = (next.updates * facts.steps) / next.steps / growth
  // Each iteration also has one exchange of the members' statuses, which `exchanges` does not count.
  const others = ((1 + next.exchanges - next.updates) * facts.steps) / grownSteps(next, growth)
  return { ...facts, growth, updates, exchanges: updates + others - 1 }
}

/**
 * Returns `facts` with the growth factor that is predicted to reach a given return soonest. Only factors with which this peer may join the
 * group are considered, or all factors if there is no such one. `before` is this peer's previous choice.
 */
export function withBestGrowth(facts: GroupFacts, next: GroupDescription, before = 1): GroupFacts {
  const all = [facts.ownMs, ...facts.othersMs]
  const largestShare = workMs(all) / Math.min(...all)
  const possible = growthsOf(next.growing, (next.growing?.room ?? 0) / largestShare).map(({ growth, cost }) => ({
    ...withGrowth(facts, next, growth),
    cost,
    rolloutCost: rolloutCostOf(next.growing, all.length, growth),
  }))
  const admitting = possible.filter((each) => againstGroup(each) === null)
  const msOf = (each: (typeof possible)[number]): number => groupMs(all, each) * each.cost * (each.growth === before ? 1 - LEAST_SAVING : 1)
  return (admitting.length > 0 ? admitting : possible).reduce((best, each) => (msOf(each) < msOf(best) ? each : best))
}

/** The largest growth factor that any member wants, reduced until every member's share of the rollout fits into that member's memory. */
export function agreedGrowth(members: readonly Pick<MemberStatus, 'growth' | 'share'>[]): number {
  const wanted = Math.max(...members.map(({ growth }) => growth?.wanted ?? 1))
  return groupGrowths(Math.min(wanted, ...members.map(({ growth, share }) => (growth ? growth.room / share : 1)))).at(-1) ?? 1
}
