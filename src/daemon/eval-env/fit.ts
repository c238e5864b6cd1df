/** Checks that a policy sees and does the same in the evaluation environment as in training. */
import { findEnvironment, makeVectorEnv } from '../../envs/registry.ts'
import type { BoxSpace, Space, VectorEnvironment } from '../../envs/types.ts'
import { requireOpponent } from '../../learn/evaluate/opponents.ts'
import { beforeTraining } from '../../platform/node/modules/own-environment.ts'
import { hasEvalEnv } from '../../settings/eval-env.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type Environment, evalEnvBeside, loadEvalEnv, ofEvalEnv } from './load.ts'

/** Bounds beyond this count as infinite, because Gymnasium's versions write either infinity or the largest float. */
const UNBOUNDED = 1e38

/** The most bounds of one side that a message lists. */
const SHOWN_BOUNDS = 8

/** Throws `usage` with the spaces of both if they differ. Each environment is created once, and closed before the next. */
export async function requireSameSpaces(trained: Environment, evaluated: Environment): Promise<void> {
  const here = await probe(evaluated).catch(beforeTraining).catch(ofEvalEnv)
  const there = await probe(trained)
  if (spacesText(here, Number.POSITIVE_INFINITY) === spacesText(there, Number.POSITIVE_INFINITY)) return
  const [own, theirs] = [spacesText(here, SHOWN_BOUNDS, discreteText(evaluated)), spacesText(there, SHOWN_BOUNDS, discreteText(trained))]
  const message = `The evaluation environment has ${own}, and the training environment has ${theirs}${own === theirs ? ', with other bounds further on' : ''}. One policy must act in both, so give them the same spaces.`
  throw new GrapevineError('usage', 'local', message)
}

/** The checks that are possible without a run's manifest, for `--dry-run` and before files are copied to hosts. */
export async function checkEvalEnv(settings: PeerSettings): Promise<void> {
  const named = await loadEvalEnv(settings)
  if (!hasEvalEnv(settings) || !('newRun' in settings.run) || settings.continues) return
  const trained = { id: settings.run.newRun.environment, options: settings.run.newRun.environmentOptions }
  await requireSameSpaces(trained, evalEnvBeside(trained, named, settings))
}

async function probe(environment: Environment): Promise<VectorEnvironment> {
  const vector = makeVectorEnv(environment.id, 1, environment.options)
  vector.close()
  if (vector.movers !== undefined) requireOpponent(environment)
  return vector
}

/** A Python environment's discrete observation space as its author wrote it. The policy sees it one-hot, as a box. */
function discreteText({ id, options }: Environment): string | undefined {
  const { kind, n } = Object(findEnvironment(id, options).storedSpaces?.[0]?.observation)
  return kind === 'Discrete' || kind === 'MultiDiscrete' ? `${kind}(${JSON.stringify(n)})` : undefined
}

function spacesText({ observationSpace, actionSpace, movers }: VectorEnvironment, mostBounds: number, observations?: string): string {
  const game = movers === undefined ? '' : ' for two players in turns'
  return `observations ${observations ?? spaceText(observationSpace, mostBounds)} and actions ${spaceText(actionSpace, mostBounds)}${game}`
}

function spaceText(space: Space, mostBounds: number): string {
  if (space.kind === 'discrete') return `Discrete(${space.n})`
  const box = (shape: readonly number[]): string =>
    `Box(${boundsText(space.low, mostBounds)}, ${boundsText(space.high, mostBounds)}, ${shapeText(shape)})`
  if (space.kind === 'box') return box(space.shape) + partsText(space)
  return `MultiDiscrete([${space.choices.join(', ')}])${space.low.length === 0 ? '' : ` with ${box([space.low.length])}`}`
}

function partsText({ parts = [] }: BoxSpace): string {
  return parts.length < 2 ? '' : ` of ${parts.map(({ name, shape }) => `${name} ${shapeText(shape)}`).join(', ')}`
}

function shapeText(shape: readonly number[]): string {
  return `(${shape.join(', ')}${shape.length === 1 ? ',' : ''})`
}

function boundsText(bounds: Float32Array, most: number): string {
  const texts = Array.from(bounds, (bound) =>
    Math.abs(bound) < UNBOUNDED ? `${Number(bound.toPrecision(6))}` : bound < 0 ? '-inf' : 'inf',
  )
  return new Set(texts).size === 1 ? texts[0]! : `[${texts.slice(0, most).join(', ')}${texts.length > most ? ', ...' : ''}]`
}
