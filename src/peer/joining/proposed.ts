/**
 * Checks whether an existing run matches this peer's settings for a new run. The processes of a cluster job are all started with such
 * settings and meet at one address (a rendezvous), where one creates the run and the others join it.
 *
 * A `program` is a user's own training loop.
 */

import { pooling } from '../../cooperation/manifest.ts'
import { asStoredRead } from '../../envs/identity/arguments/upgrade-arguments.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import { fewestDifferences } from '../../settings/alternatives.ts'
import { privateNames } from '../../settings/machines/private-flags.ts'
import type { ProposedRun } from '../../settings/run-choice.ts'
import { spaceText } from '../../settings/search/read.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { sortedJson } from '../../util/sorted-json.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import { planRun } from './create.ts'
import { planProgramRun } from './program-run.ts'

/** The most differences that the error message lists. Any further ones are only counted. */
const SHOWN_DIFFERENCES = 6

/** Values longer than this, such as a network, are not printed. */
const SHOWN_CHARACTERS = 60

type Own = Pick<PeerSettings, 'include' | 'exclude' | 'rendezvous'>

/** Throws `cannot_join`, naming the settings that differ. */
export function requireProposed(manifest: RunManifest, proposed: ProposedRun, settings: Own): void {
  const found =
    'newRun' in proposed && !manifest.program
      ? fewestDifferences(proposed.newRun, manifest.algorithm.id, (newRun) => differences(manifest, { newRun }, settings))
      : differences(manifest, proposed, settings)
  if (found.length === 0) return
  const more = found.length > SHOWN_DIFFERENCES ? [`${found.length - SHOWN_DIFFERENCES} more differ`] : []
  const listed = [...found.slice(0, SHOWN_DIFFERENCES), ...more].join(', ')
  const message = `Cannot take part in the run at the rendezvous, which has other settings: ${listed}. Start every process with the same command, and give each job its own port.`
  throw new GrapevineError('cannot_join', 'local', message, { field: found[0]!.split(' ')[0], obstacle: 'settings' })
}

/**
 * Lists the differences, such as "learningRate is 0.001 there and 0.01 here". Environment files and a training loop's model are not
 * included, because every join compares those.
 */
function differences(manifest: RunManifest, proposed: ProposedRun, settings: Own): string[] {
  const theirs = settingsOf(manifest)
  const plan = asReadIn(manifest, planOf(proposed, manifest, settings))
  const ours = settingsOf(plan)
  const hidden = [manifest, plan].flatMap(({ environment }) => (environment === undefined ? [] : privateNames(environment, {})))
  const open = leftOpen(proposed, manifest, settings)
  const names = [...new Set([...Object.keys(ours), ...Object.keys(theirs)])].filter((name) => !open[name] && ours[name] !== theirs[name])
  // If the environment or the algorithm differs, report only that, because the other differences follow from it.
  const causes = names.filter((name) => name === flag('env') || name === flag('algo'))
  return (causes.length > 0 ? causes : names).map((name) => {
    const [there = 'not set', here = 'not set'] = [theirs[name], ours[name]]
    const isShown = Math.max(there.length, here.length) <= SHOWN_CHARACTERS && !hidden.includes(name)
    return isShown ? `${name} is ${there} there and ${here} here` : `${name} differs`
  })
}

/** `plan` with its environment's arguments as the run of `manifest` has read them. */
function asReadIn({ environment: stored }: RunManifest, plan: Plan): Plan {
  if (plan.program || stored === undefined) return plan
  return { ...plan, environment: { ...plan.environment, options: asStoredRead(stored.options, plan.environment.options) } }
}

/** The plan of the run that this peer would have created. */
function planOf(proposed: ProposedRun, { averaging }: RunManifest, settings: Own): Plan {
  const random = seededRandom(0, 'nonce')
  // With the `server` strategy, the manifest's `partner` is the creator's id unless another server was named.
  const creator = averaging.partner
  return 'program' in proposed ? planProgramRun(proposed.program, random, creator) : planRun(proposed.newRun, random, creator, settings)
}

/**
 * The settings whose value in `manifest` is acceptable even if it differs from ours, because `auto` depends on the creator's machine and
 * defaults.
 */
function leftOpen(proposed: ProposedRun, manifest: RunManifest, { rendezvous }: Own): Readonly<Record<string, boolean>> {
  const { cooperation, presetShrink } = 'program' in proposed ? proposed.program : proposed.newRun
  // `shrink` is the most times by which a swarm shortens each peer's rollouts.
  const { shrink = presetShrink } = manifest.averaging
  // With these values, the creator decides from the environment's measured speed whether peers share experience.
  const isTimed = cooperation.share === 'auto' || cooperation.share === 'adaptive'
  return {
    [flag('seed')]: rendezvous?.seeded !== true,
    [flag('share-experience')]: isTimed && (manifest.experience === undefined || pooling(manifest) === 'adaptive'),
    'averaging.group': cooperation.outer === 'auto',
    policyLag: 'newRun' in proposed && !proposed.newRun.given?.includes('policyLag'),
    // No flag sets these fields. The settings that decide them are compared themselves.
    'averaging.rule': true,
    'averaging.shortens': true,
    'averaging.switches': true,
    'averaging.shrink': presetShrink !== undefined && shrink === presetShrink,
  }
}

type Plan = ReturnType<typeof planRun> | ReturnType<typeof planProgramRun>

/** An image's scale is the creator's, because another machine's renderer or real camera gives other values. */
function withoutMeasures({ id, options }: WrapperUse): object {
  const { centre: _, spread: __, fill: ___, ...others } = options
  return { id, options: id === 'image' ? others : options }
}

/** Settings as text, keyed by the name that a user sets them with. */
type Settings = Readonly<Record<string, string | undefined>>

function settingsOf(plan: Plan): Settings {
  const prefixed = (prefix: string, values: object) => Object.entries(values).map(([name, value]) => [prefix + name, value] as const)
  const learned = plan.program
    ? []
    : [
        ...Object.entries({
          [flag('env')]: plan.environment.id,
          [flag('algo')]: plan.algorithm.id,
          horizonSteps: plan.algorithm.horizonSteps,
        }),
        ...prefixed('', plan.algorithm.hyperparameters),
        [flag('search'), plan.search && spaceText(plan.search)] as const,
        ['opponent', plan.environment.opponent] as const,
        ...prefixed('env.', plan.environment.options),
        ...Object.entries({
          'the network': plan.network,
          'the list of wrappers': plan.wrappers.map(withoutMeasures),
          [flag('share-experience')]: plan.experience,
        }),
      ]
  const all = [...learned, ...prefixed('averaging.', plan.averaging), [flag('name'), plan.name], [flag('seed'), plan.seed]] as const
  return Object.fromEntries(all.map(([name, value]) => [name, typeof value === 'string' ? value : sortedJson(value)]))
}
