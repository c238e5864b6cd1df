/**
 * Implements `--until plateau`. Once the policy beats the baselines (random and constant actions) and its evaluation returns have stopped
 * rising, the hyperparameter schedules are quickly annealed to their final values, and the run ends. The first peer to detect the plateau
 * sends the remaining time to its trusted peers, which pass it on.
 */
import { GrapevineError } from '../../util/errors.ts'
import { Reader, Writer } from '../../wire/binary.ts'
import { plateauProtocol } from '../../wire/protocol.ts'
import type { Evaluations } from '../evaluations.ts'
import type { PeerContext } from '../membership/context.ts'
import { REQUEST_TIMEOUT_MS } from '../membership/limits.ts'
import { ANNEALING_SHARE } from './limits.ts'
import { hasPlateauLasted } from './trend.ts'

/** Milliseconds between two steps of the annealing, and between two attempts to tell a neighbour. */
const STEP_MS = 250
const TIME_BYTES = 8

/** Resolves when the annealing is over. Rejects if the peer stops first. */
export async function untilPlateau(context: PeerContext, evaluations: Evaluations | null): Promise<void> {
  const { clock, learner, network, run, signal, trusted } = context
  const [startedAtMs, protocol] = [clock.now(), plateauProtocol(run.id)]
  const found = Promise.withResolvers<number>()
  const told = new Set<string>()
  signal.addEventListener('abort', () => found.reject(signal.reason), { once: true })
  network.serve(protocol, TIME_BYTES, async (peer, bytes) => {
    const leftMs = new Reader(bytes, (problem) => new GrapevineError('bad_message', 'peer', `An end was refused: ${problem}.`)).u53()
    // Only a peer that is trusted to tell this one the run's time may end the run.
    if (trusted.may(peer, 'give', 'time')) found.resolve(leftMs)
    return new Uint8Array()
  })
  evaluations?.onEvaluated(() => {
    const { learned, needsSampling, baselines } = evaluations.latest ?? {}
    // The history holds greedy returns, so it cannot show a plateau of a policy that does well only with sampled actions.
    if (learned && !needsSampling && hasPlateauLasted(evaluations.history, Math.max(baselines!.random.mean, baselines!.constant.mean)))
      found.resolve(ANNEALING_SHARE * (clock.now() - startedAtMs))
  })

  const annealingMs = await found.promise
  const endMs = clock.now() + annealingMs
  for (let leftMs = annealingMs; leftMs > 0; leftMs = endMs - clock.now()) {
    const writer = new Writer(TIME_BYTES)
    writer.u53(Math.round(leftMs))
    for (const id of trusted.alive().filter((other) => !told.has(other))) {
      told.add(id)
      network
        .request(id, protocol, writer.bytes, { maxResponseBytes: 0, timeoutMs: REQUEST_TIMEOUT_MS, signal })
        .catch(() => told.delete(id))
    }
    // The argument is the fraction of the annealing that will be over after this step.
    await learner.shortenSchedules(Math.min(1, 1 - (leftMs - STEP_MS) / annealingMs))
    await clock.sleep(STEP_MS, signal)
  }
}
