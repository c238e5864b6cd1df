/**
 * Turns the settings of a new run into a request for `chooseCooperation`. It also refuses settings that conflict with `--cooperation
 * gossip`, or with `--outer rounds`, which asks for a group (peers that train synchronously with an all-reduce).
 */

import type { CooperationRequest } from '../cooperation/types.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { algorithmNamed, algorithmsWith } from '../learn/algorithms/registry.ts'
import { CLASSIC_PRESET, hasPreset, MODERN_PRESET } from '../learn/presets.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { sharesReplay } from '../learn/sharing-support.ts'
import { hasMemory, type Task } from '../learn/task.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import type { Faults } from './faults.ts'
import type { GivenSettings } from './flags.ts'

const AVERAGING_FLAGS = ['strategy', 'partner', 'server', 'period', 'codec', 'robust', 'moments', 'outer'] as const

/**
 * Builds the request. `typed` must hold no default values. `changed` lists other averaging settings that differ from their defaults. `task`
 * is null for a custom training loop.
 */
export function cooperationRequest(
  typed: GivenSettings,
  changed: readonly string[],
  task: Task | null,
  faults: Faults,
): CooperationRequest {
  const gossip = typed.cooperation === 'gossip'
  const given = gossip ? onlyAveraging(typed, faults) : typed
  if (given.outer === 'rounds') checkRounds(given, task?.algorithm, faults)
  // A preset such as `swarm` is tuned for its own averaging settings, so naming it counts as changing those settings. Naming a general
  // preset does not.
  const preset = [undefined, CLASSIC_PRESET, MODERN_PRESET].includes(given.preset) ? [] : ['preset']
  const request = {
    search: Boolean(given.search),
    ...(gossip && { gossip }),
    share: given['share-experience'] ?? 'auto',
    sharesByDefault: defaultShare(task) === 'auto',
    outer: given.outer ?? 'auto',
    averages: given.strategy !== 'none',
    changed: [...preset, ...AVERAGING_FLAGS.filter((name) => given[name] !== undefined), ...changed],
    expectedPeers: given.expect ?? 1,
    spansMachines: spansMachines(given),
    deterministic: given.deterministic === true,
    algorithm: task?.algorithm ?? null,
  } as const
  if (task === null) return request
  const { kind } = sourceOf(task.environment)
  return {
    ...request,
    environment: kind === 'program' ? 'program' : kind === 'builtin' && hasPreset(task.algorithm, task.environment) ? 'fast' : undefined,
    network: given.network !== undefined ? 'custom_model' : hasMemory(task) ? 'recurrent' : undefined,
  }
}

/** Turns off groups and shared experience for `--cooperation gossip`, and adds a fault for each setting that contradicts it. */
function onlyAveraging(given: GivenSettings, faults: Faults): GivenSettings {
  const { outer, strategy, 'share-experience': share = 'auto' } = given
  const conflicts = [
    [outer === 'rounds', `${flag('outer', 'rounds')} asks for a group, whose peers wait for each other`],
    [share !== 'auto' && share !== 'none', `${flag('share-experience')} makes peers learn from each other's experience`],
    [strategy === 'none', `${flag('strategy', 'none')} turns averaging off`],
    [strategy === 'server', `${flag('strategy', 'server')} makes all peers depend on one`],
  ] as const
  for (const [holds, what] of conflicts)
    if (holds)
      faults.add(
        'usage',
        `${what}, and with ${flag('cooperation', 'gossip')} each peer trains on its own and averages with the others; leave one out.`,
      )
  return { ...given, outer: outer === 'nesterov' ? outer : 'none', 'share-experience': 'none' }
}

function spansMachines({ hosts, rendezvous, lan, listen = [], expect = 1 }: GivenSettings): boolean {
  return hosts !== undefined || rendezvous !== undefined || lan === true || expect > 1 || !listen.every(isLoopback)
}

/**
 * Removes `--share-experience all`, `adaptive` or `auto` for an on-policy algorithm, which accepts these values but cooperates as it does
 * without the flag.
 */
export function withoutPooling(given: GivenSettings, algorithm: string): GivenSettings {
  const { 'share-experience': share, ...others } = given
  const isSample = typeof share === 'number' && !sharesAll(share)
  // `--cooperation gossip` and `--search` contradict the flag. Keep the flag in those cases, so that the conflict is reported.
  const isRefused = share !== 'auto' && (given.cooperation === 'gossip' || Boolean(given.search))
  return isSample || isRefused || sharesReplay(algorithm) || !algorithmNamed(algorithm).sharing?.pooled ? given : others
}

/** The default of `--share-experience`. */
export function defaultShare(task: Task | null): 'auto' | 'none' {
  if (task === null) return 'auto'
  const { automatic } = algorithmNamed(task.algorithm).sharing ?? {}
  const mayGain = task.preset !== CLASSIC_PRESET && !['builtin', 'program'].includes(sourceOf(task.environment).kind)
  return automatic && mayGain ? 'auto' : 'none'
}

function checkRounds(given: GivenSettings, algorithm: string | undefined, faults: Faults): void {
  const needs = (what: string) => faults.add('usage', `${flag('outer', 'rounds')} needs ${what}.`)
  if (algorithm !== undefined && algorithmNamed(algorithm).changes !== 'differ')
    needs(`${listed(algorithmsWith(({ changes }) => changes === 'differ'))}; with ${algorithm}, choose ${flag('outer', 'none')}`)
  if (![undefined, 'broadcast', 'pairwise'].includes(given.strategy)) needs(`${flag('strategy', 'broadcast')} or pairwise`)
  if ((given['share-experience'] ?? 'none') !== 'none') needs(`each peer's own rollouts; leave ${flag('share-experience')} out`)
  if (given.moments !== undefined) needs(`each peer's own optimiser moments; leave ${flag('moments')} out`)
}
