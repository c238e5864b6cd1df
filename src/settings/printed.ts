/**
 * What `--dry-run` prints, as a settings file: `grapevine start ... --dry-run > run.yaml`, then `start --config run.yaml`. Values are taken as they
 * stand, also where a person changed them; the schema of the settings judges them.
 */

type Map = Readonly<Record<string, unknown>>

/** The file's own values where it is no such print. */
export function settingsIn(values: unknown): unknown {
  if (!isMap(values) || !isMap(values.settings)) return values
  const { manifest, settings, resume } = values
  const founding = isMap(manifest) ? foundingOf(manifest, settings) : { set: {} }
  const local = localOf(settings)
  return without(undefined, { ...founding, ...local, resume, set: without(undefined, { ...founding.set, ...local.set }) })
}

function foundingOf(manifest: Map, settings: Map) {
  const { name, seed, wrappers, network, averaging, environment, algorithm, experience } = manifest
  const { strategy, codec, robust, partner, period, periodTarget, moments, outer, rate, shrink = 1, stretch } = mapOf(averaging)
  const { learningRate, momentum } = mapOf(outer)
  const { rule = 'none', from, cap } = mapOf(rate)
  const { id: algo, hyperparameters, horizonSteps } = mapOf(algorithm)
  const [module] = Array.isArray(settings.modules) ? settings.modules : []
  // Only who founds the run is named so: it has no id yet.
  const served = strategy === 'server' ? { server: partner === 'this peer' ? undefined : partner } : { partner }
  // Of a program's run nothing can be said about experience.
  const unshared = algo === undefined ? undefined : 'none'
  return {
    ...{ env: mapOf(module).file ?? mapOf(environment).id, algo, name, seed, strategy, codec, robust, moments, ...served, expect: stretch },
    period: periodTarget === undefined ? period : 'auto',
    outer: outer === undefined ? undefined : 'nesterov',
    'share-experience': mapOf(experience).auto === true ? 'auto' : (mapOf(experience).share ?? unshared),
    set: {
      ...mapOf(hyperparameters),
      ...{ horizonSteps, wrappers, consensusTarget: periodTarget, outerLearningRate: learningRate, outerMomentum: momentum },
      ...{ rateRule: rule, rateFrom: from, rateCap: cap, shrink },
      ...environmentSet(mapOf(environment).options),
      // A model of one's own is built by its module.
      network: mapOf(network).own === undefined ? network : undefined,
    },
  }
}

function localOf(settings: Map) {
  const { networkModule, dataDir, listen, announce, mdns, engine, deterministic, threads, actors, allowPython, swarmKey } = settings
  const { allow, strictQuotas, trust, relay, browsers, upnp, nice, metrics, http, until, threshold, evalEvery, initFrom, observe } =
    settings
  const { checkpointReplay, continues, memoryLimitBytes, minPeriodMs, maxStepsPerSecond, checkpointMs, environmentOptions } = settings
  const { host, port } = mapOf(http)
  const { kind, steps, minutes } = mapOf(until)
  const limits = Object.entries({ steps, minutes }).filter(([, most]) => most !== undefined)
  const goals = [...(kind === 'solved' ? [kind] : []), ...limits.map(([name, most]) => `${name}=${most}`)]
  const some = (list: unknown) => (Array.isArray(list) && list.length === 0 ? undefined : list)
  // Null stands for what nobody chose.
  const chosen = without(null, {
    ...{ network: mapOf(networkModule).file, 'data-dir': dataDir, listen: some(listen), announce: some(announce), lan: mdns, engine },
    ...{ deterministic, threads, actors, 'allow-python': allowPython, 'swarm-key': mapOf(swarmKey).file, allow, nice },
    ...{
      'strict-quotas': strictQuotas,
      trust,
      relay,
      browsers,
      upnp,
      metrics: some(metrics),
      threshold,
      'eval-every': evalEvery,
      'init-from': initFrom,
    },
    ...{ observe, 'checkpoint-replay': checkpointReplay, continue: continues },
    ...(http === null
      ? { 'no-http': true }
      : { http: host === undefined ? undefined : `${/:/.test(String(host)) ? `[${host}]` : host}:${port}` }),
    until: goals.length === 0 ? undefined : goals.join(','),
    'max-memory': typeof memoryLimitBytes === 'number' ? `${memoryLimitBytes / 1_048_576}MiB` : undefined,
  })
  const checkpointSeconds = typeof checkpointMs === 'number' ? checkpointMs / 1_000 : undefined
  return {
    ...chosen,
    set: { ...without(null, { minPeriodMs, maxStepsPerSecond, checkpointSeconds }), ...environmentSet(environmentOptions) },
  }
}

/** `--set env.length=1` */
function environmentSet(options: unknown): Map {
  return Object.fromEntries(Object.entries(mapOf(options)).map(([name, value]) => [`env.${name}`, value]))
}

function without(nothing: null | undefined, values: Map): Map {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== nothing))
}

function mapOf(value: unknown): Map {
  return isMap(value) ? value : {}
}

function isMap(value: unknown): value is Map {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
