/**
 * Turns a manifest that an earlier release stored into today's form. Releases up to 0.9.0 had protocol 1. Only the decoded value changes:
 * the stored bytes remain the run's manifest, in later checkpoints and for joiners, because their hash is the run id.
 *
 * The input is not validated yet and may come from any peer, so nothing here throws, and the caller validates the result. The constants
 * describe what stored runs meant, and must not follow later defaults.
 */

type Fields = Readonly<Record<string, unknown>>

/** The first minor version with plain fields for the horizon and for `divides`. Earlier ones wrote them into the nonce. */
const PLAIN_MINOR = 2

/** The minor version that stood for `--share-experience auto` in a PPO run. */
const SHARING_MINOR = 1

/** The horizon's fields by the first 16 hex digits of the nonce. After a mark with `isTimed`, 8 digits hold `horizonSeconds`. */
const HORIZON_MARKS = new Map<string, { readonly isTimed?: true } & Fields>([
  // ASCII for "hz:peer ", "hz:total" and "hz:open ".
  ['687a3a7065657220', { horizonCounts: 'peer' }],
  ['687a3a746f74616c', { horizonCounts: 'total' }],
  ['687a3a6f70656e20', { horizonOpen: true }],
  // "hz:sec  ", "hz:sec+p" and "hz:sec+t".
  ['687a3a7365632020', { isTimed: true }],
  ['687a3a7365632b70', { horizonCounts: 'peer', isTimed: true }],
  ['687a3a7365632b74', { horizonCounts: 'total', isTimed: true }],
])

/** The end of a nonce that stood for `averaging.divides` in a PPO run. */
const DIVIDES_MARK = 'd171d'

const NOISE = { noiseCorrelation: 0, noiseSteps: 20 }
const REPLAY = { demonstrationShare: 0, hindsight: false, centreValues: false, orthogonalInit: true }

/** For each algorithm, the values that a manifest meant by leaving a hyperparameter out. */
const OMITTED = new Map<unknown, Fields>(
  Object.entries({
    a2c: { ...NOISE, policyLag: 0, orthogonalInit: true },
    apex: {
      ...{ ...REPLAY, normaliseBatches: false, greedyReturns: false },
      ...{ explorationFraction: null, explorationInitialEps: null, explorationFinalEps: null },
    },
    ppo: {
      ...{ ...NOISE, noiseFadeSteps: null, policyLag: 0, orthogonalInit: true, optimiserMomentum: 0.9 },
      ...{ adaptiveKl: null, logStdRate: 2, explorationSteps: 0, logBarrier: 0, noveltyBonus: 0, criticWarmupSteps: 0 },
      ...{ adaptiveLambda: false, leastLambda: null, gammaWarmupSteps: 0, endlessGamma: null, endlessLambda: null },
    },
    sac: { ...NOISE, ...REPLAY, gammaWarmupSteps: 0, criticWarmupSteps: 0, imitationUpdates: 0, actorPeriod: 1, entropyPerAction: -1 },
  }),
)

/** Returns `value` itself unless it is a manifest of an earlier release. It may also be the manifest in a saved output of `--dry-run`. */
export function upgradeManifest(value: unknown): unknown {
  return withoutByteObservations(fromFirstProtocol(value))
}

/** Up to 0.10.0, this hyperparameter promised observations of one byte a value. A replay buffer now finds the type itself. */
function withoutByteObservations(value: unknown): unknown {
  const { algorithm, network } = fieldsOf(value)
  const { byteObservations, ...hyperparameters } = fieldsOf(fieldsOf(algorithm).hyperparameters)
  if (byteObservations === undefined) return value
  const { input } = fieldsOf(network)
  const isSized = byteObservations === true && Array.isArray(input) && input.every(Number.isInteger)
  const size = isSized && { observationBytes: input.reduce((product, length) => product * length, 1) }
  return { ...fieldsOf(value), algorithm: { ...fieldsOf(algorithm), hyperparameters, ...size } }
}

function fromFirstProtocol(value: unknown): unknown {
  const { protocol, needs: _, ...stored } = fieldsOf(value)
  if (!Array.isArray(protocol) || protocol[0] !== 1) return value
  const minor = typeof protocol[1] === 'number' ? protocol[1] : 0
  const plain = stored.program === undefined ? ofOwnLearner(stored, minor) : { averaging: ofTrainingLoop(fieldsOf(stored.averaging)) }
  const upgraded = Object.entries({ ...stored, ...plain, protocol: [2, 0] })
  return Object.fromEntries(upgraded.filter(([, field]) => field !== undefined))
}

function ofOwnLearner(stored: Fields, minor: number): Fields {
  const { id, hyperparameters } = fieldsOf(stored.algorithm)
  const marked = minor < PLAIN_MINOR && typeof stored.nonce === 'string' ? stored.nonce : ''
  const { boost, divides = id === 'ppo' && marked.endsWith(DIVIDES_MARK), ...averaging } = withGroup(fieldsOf(stored.averaging))
  const experience = stored.experience ?? (id === 'ppo' && minor === SHARING_MINOR ? { share: 1, auto: true } : undefined)
  // Without a replay buffer, sharing all experience asked for a group, which an environment that the user's program steps cannot have.
  const isPooled = fieldsOf(experience).share === 1 && !('replayCapacity' in fieldsOf(hyperparameters))
  const environment = withoutMarkers(fieldsOf(stored.environment))
  const isDriven = typeof environment.id === 'string' && environment.id.startsWith('program:')
  return {
    environment,
    wrappers: Array.isArray(stored.wrappers) ? stored.wrappers.map(upgradeWrapper) : stored.wrappers,
    algorithm: { ...upgradeAlgorithm(fieldsOf(stored.algorithm), fieldsOf(stored.network)), ...horizonIn(marked) },
    averaging: {
      ...averaging,
      rule: boost || divides ? 'changes' : 'snapshots',
      group: averaging.group === true || (isPooled && !isDriven),
      ...(divides === true && { shortens: true }),
    },
    experience: isPooled ? undefined : experience,
  }
}

/** An outer optimiser without any effect was the marker for a run whose trusted peers may form a group. */
function withGroup({ outer, ...averaging }: Fields): Fields {
  const group = fieldsOf(outer).learningRate === 1 && fieldsOf(outer).momentum === 0
  return { ...averaging, group, ...(!group && outer !== undefined && { outer }) }
}

/** A custom training loop has no group. With the default averaging settings, the marker let it switch to the gossip of changes. */
function ofTrainingLoop(stored: Fields): Fields {
  const { group, ...averaging } = withGroup(stored)
  const { strategy, partner, codec, robust, shrink } = averaging
  const reachesAll =
    strategy === 'broadcast' ? partner === 'all' : strategy === 'pairwise' && (partner === 'random' || partner === 'groups')
  const switches = group === true && reachesAll && codec === 'f32' && robust === 'clip' && shrink !== undefined
  return { ...averaging, rule: 'snapshots', group: false, ...(switches && { switches }) }
}

function horizonIn(nonce: string): Fields {
  const { isTimed, ...fields } = HORIZON_MARKS.get(nonce.slice(0, 16)) ?? {}
  return { ...fields, ...(isTimed && { horizonSeconds: Math.max(1, Number.parseInt(nonce.slice(16, 24), 16)) }) }
}

/** These fields only kept out the releases that would have misread the environment. */
function withoutMarkers({ unconventional: _, ...environment }: Fields): Fields {
  if (environment.spaces === undefined) return environment
  const { reordered: _reordered, rounded: _rounded, ...spaces } = fieldsOf(environment.spaces)
  return { ...environment, spaces }
}

/** Without `keepsEnds`, a run of early 0.4.0 took some truncations for terminations. Every run now keeps its environment's flags. */
function upgradeWrapper(wrapper: unknown): unknown {
  const { keepsEnds, ...options } = fieldsOf(fieldsOf(wrapper).options)
  return keepsEnds === undefined ? wrapper : { ...fieldsOf(wrapper), options }
}

/** Lists every hyperparameter. PPO's `recipeVersion` and `revision` become the values that they stood for. */
function upgradeAlgorithm({ revision, ...algorithm }: Fields, network: Fields): Fields {
  const { recipeVersion, prolongsExploration: _, ...stated } = fieldsOf(algorithm.hyperparameters)
  if (algorithm.id !== 'ppo')
    return { ...algorithm, hyperparameters: { ...OMITTED.get(algorithm.id), ...fieldsOf(algorithm.hyperparameters) } }
  const isSecond = recipeVersion === 2
  const ofRecipe = {
    smoothAmounts: isSecond,
    stopOnEntropyRise: revision !== undefined,
    flatCopyScale: isSecond ? flatCopyScale(network) : 1,
  }
  // No tuned preset had any of these.
  const isFitted = isSecond || 'adaptiveKl' in stated || 'optimiserMomentum' in stated
  return { ...algorithm, ...(isFitted && { fitted: true }), hyperparameters: { ...OMITTED.get('ppo'), ...ofRecipe, ...stated } }
}

/** The second recipe's scale of a table's flat copy. A joiner needs it to compute the run's initial weights. */
function flatCopyScale({ parts, heads }: Fields): number {
  const someHave = (list: unknown, name: string) => Array.isArray(list) && list.some((each) => name in fieldsOf(each))
  return !someHave(parts, 'table') ? 1 : someHave(heads, 'rows') ? 0.3 : 0.03
}

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {}
}
