/**
 * One peer's values for the metrics of `metric-specs.ts`, in Prometheus' text format. Totals and gauges are read at each scrape. Only three
 * kinds of event are counted as they happen: averaging with another peer (`mix`), refusing a message, and a search candidate copying
 * another.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { Counter, Gauge, Histogram, Registry } from 'prom-client'
import type { Observed } from '../dashboard/source.ts'
import { isSnapshotMix, type PeerState } from '../events.ts'
import { latestScore } from '../search/text.ts'
import { STANDING_WARNINGS } from '../standing-warnings.ts'
import { statusOf } from '../status.ts'
import { METRICS, type MetricName, type MetricSpec } from './metric-specs.ts'

export interface Metrics {
  readonly contentType: string
  text(): Promise<string>
  close(): void
}

const STATES: readonly PeerState[] = ['connecting', 'alive', 'silent', 'left', 'banned']
/** Matches the status counters that have their own metrics. */
const OWN_METRIC = /^(bytesIn|bytesOut|refused_.*|experience.*)$/
/** The sampling interval of the event loop delay, in milliseconds. An idle loop reports this value, so it is subtracted. */
const DELAY_RESOLUTION_MS = 10

/** Creates the Prometheus metrics of a peer. The caller must call `close`. */
export function createMetrics(observed: Observed): Metrics {
  const registry = new Registry()
  const delay = monitorEventLoopDelay({ resolution: DELAY_RESOLUTION_MS })
  delay.enable()
  const gauges = new Map<MetricName, Gauge>()
  const counters = new Map<MetricName, Counter>()
  const histograms = new Map<MetricName, Histogram>()
  for (const [name, { kind, help, labels, buckets }] of Object.entries(METRICS) as [MetricName, MetricSpec][]) {
    const configuration = { name, help, labelNames: [...labels], registers: [registry] }
    if (kind === 'gauge') gauges.set(name, new Gauge(configuration))
    else if (kind === 'counter') counters.set(name, new Counter(configuration))
    else histograms.set(name, new Histogram({ ...configuration, buckets: [...(buckets ?? [])] }))
  }
  /** Replaces all values of a metric. Null values are left out. */
  const set = (name: MetricName, values: readonly (readonly [labels: Record<string, string>, value: number | null])[]) => {
    const gauge = gauges.get(name)
    const counter = counters.get(name)
    gauge?.reset()
    counter?.reset()
    // After a reset, a metric without labels would report 0, so remove it if its value is unknown.
    if (values.every(([, value]) => value === null)) (gauge ?? counter)?.remove({})
    for (const [labels, value] of values) {
      if (value === null) continue
      gauge?.set(labels, value)
      counter?.inc(labels, value)
    }
  }
  const setSingle = (name: MetricName, value: number | null) => set(name, [[{}, value]])

  const collect = () => {
    const status = statusOf(observed)
    if (status !== null) {
      const { peer, run, name, environment, algorithm, strategy, engine, version } = status
      set('grapevine_info', [[{ peer, run, name, environment, algorithm, strategy, engine, version }, 1]])
      setSingle('grapevine_uptime_seconds', status.uptimeSeconds)
      setSingle('grapevine_steps_total', status.steps)
      setSingle('grapevine_updates_total', status.updates)
      setSingle('grapevine_episodes_total', status.episodes)
      setSingle('grapevine_steps_per_second', status.stepsPerSecond)
      const { wholeRun } = status
      setSingle('grapevine_swarm_steps', wholeRun?.steps ?? null)
      setSingle('grapevine_swarm_steps_per_second', wholeRun?.stepsPerSecond ?? null)
      setSingle('grapevine_swarm_training_seconds', wholeRun?.seconds ?? null)
      setSingle('grapevine_swarm_remaining_seconds', wholeRun?.secondsLeft ?? null)
      setSingle('grapevine_swarm_return_mean', wholeRun?.returnMean ?? null)
      // Only known codes become labels, so that other peers cannot create time series.
      const codes = wholeRun?.peers.flatMap(({ warnings }) => warnings.map(({ code }) => code)) ?? []
      set(
        'grapevine_swarm_warnings',
        Object.keys(STANDING_WARNINGS).map((code) => [{ code }, codes.filter((one) => one === code).length]),
      )
      setSingle('grapevine_return_mean', status.returnMean)
      setSingle('grapevine_paused', status.paused ? 1 : 0)
      setSingle('grapevine_consensus_distance_ratio', status.consensusDistance)
      setSingle('grapevine_group_peers', status.group?.peers ?? null)
      set(
        'grapevine_group_time_ratio',
        (['collecting', 'updating', 'waiting'] as const).map((stage) => [{ stage }, status.group?.times?.[stage] ?? null]),
      )
      set(
        'grapevine_peers',
        STATES.map((state) => [{ state }, status.peers.filter((other) => other.state === state).length]),
      )
      setSingle('grapevine_network_received_bytes_total', status.counters.bytesIn ?? null)
      setSingle('grapevine_network_sent_bytes_total', status.counters.bytesOut ?? null)
      set(
        'grapevine_experience_total',
        Object.entries(status.counters).flatMap(([counter, value]) => {
          const [, direction] = /^experience(.+)$/.exec(counter) ?? []
          return direction === undefined ? [] : [[{ direction: direction.toLowerCase() }, value] as const]
        }),
      )
      const members = status.search?.members.filter((member) => member.peer === peer) ?? []
      set(
        'grapevine_search_score',
        members.map((own) => [{ member: String(own.member) }, latestScore(own)]),
      )
      set(
        'grapevine_search_value',
        members.flatMap(({ member, values }) =>
          Object.entries(values).map(([searched, value]) => [{ member: String(member), name: searched }, value] as const),
        ),
      )
      const named = Object.entries(status.counters).filter(([counter]) => !OWN_METRIC.test(counter))
      set(
        'grapevine_averaging_events_total',
        named.map(([counter, value]) => [{ name: counter }, value]),
      )
    }
    set(
      'grapevine_training',
      Object.entries(observed.statistics()).map(([statistic, value]) => [{ name: statistic }, value]),
    )
    const cpuMs = observed.learnerCpuMs()
    setSingle('grapevine_learner_cpu_seconds_total', cpuMs === null ? null : cpuMs / 1_000)
    const { user, system } = process.cpuUsage()
    setSingle('grapevine_process_cpu_seconds_total', (user + system) / 1e6)
    setSingle('grapevine_process_resident_bytes', process.memoryUsage.rss())
    setSingle('grapevine_event_loop_delay_seconds', Math.max(0, delay.percentile(99) / 1e9 - DELAY_RESOLUTION_MS / 1e3))
    delay.reset()
  }

  const unsubscribe = observed.on((event) => {
    if (event.event === 'refused') counters.get('grapevine_refused_total')?.inc({ code: event.code })
    if (event.event === 'copy') counters.get('grapevine_search_copies_total')?.inc({ reason: event.reason })
    if (event.event !== 'mix') return
    counters.get('grapevine_mixes_total')?.inc({ strategy: event.strategy })
    if (!isSnapshotMix(event)) return
    counters.get('grapevine_mix_received_bytes_total')?.inc(event.bytes)
    if (event.distance !== null) histograms.get('grapevine_mix_distance_ratio')?.observe(event.distance)
    if (event.staleness !== null) histograms.get('grapevine_mix_staleness_updates')?.observe(event.staleness)
    if (event.stalenessMs !== null) histograms.get('grapevine_mix_staleness_seconds')?.observe(event.stalenessMs / 1_000)
  })

  return {
    contentType: registry.contentType,
    text() {
      collect()
      return registry.metrics()
    },
    close() {
      unsubscribe()
      delay.disable()
      registry.clear()
    },
  }
}
