/** Starts the watchers that produce a daemon's warnings. The warnings themselves are in the modules imported here. */
import type { Run } from '../../peer/run/run.ts'
import { systemClock } from '../../util/system-clock.ts'
import type { Running } from '../running.ts'
import { watchAbsurdValues } from './absurd-values.ts'
import { watchCompany } from './company.ts'
import { warnOfEnvironment } from './environment.ts'
import { watchEnvironmentHints } from './environment-hints.ts'
import { watchGuest } from './guest-note.ts'
import { warnOfEngine, warnOfReplay, watchActors, watchGpu, watchReturns } from './learner.ts'
import { watchLearning } from './not-learning.ts'
import { watchOutages } from './outage.ts'
import { watchSize } from './outgrown.ts'
import { watchLine } from './slow-link.ts'

/** Starts the warnings about the learner. Call this as soon as the learner exists. */
export function watchLearner(run: Run, { settings, closers, emit, warn }: Pick<Running, 'settings' | 'closers' | 'emit' | 'warn'>): void {
  closers.push(watchActors(run, settings.actors, emit))
  closers.push(watchGpu(run, emit))
  closers.push(watchOutages(run, systemClock, warn))
  warnOfEngine(run, settings.deterministic, emit)
  warnOfReplay(run, emit)
  warnOfEnvironment(run, settings, warn)
}

/** Starts the warnings that need a running peer. `known` is the number of other peers' addresses that the peer started with. */
export function watchSwarm(running: Running, known: number): void {
  const { peer, ports, closers, emit } = running
  const watched = { ...running, known, manifest: peer.run.manifest, clock: ports.clock, alive: () => peer.alive }
  closers.push(watchLine(ports.network, systemClock, () => running.status().counters.eventLoopLagMs ?? 0, emit))
  closers.push(watchCompany(watched))
  closers.push(watchGuest(peer, emit))
  closers.push(watchSize(watched))
  closers.push(watchLearning(peer, watched))
  closers.push(watchAbsurdValues(peer.run.learner, running))
  closers.push(watchEnvironmentHints(peer.run.learner, running))
  closers.push(watchReturns(peer.run, watched))
}
