/**
 * Stands in for PPO on a host of 16 cores. It learns nothing, but has the real plan's sizes, sends gradients of the real size, and takes
 * virtual time for its steps and for the CPU work of its all-reduces.
 */
import { allReduceOf, type Link } from '../../../src/cooperation/group-time.ts'
import { layout } from '../../../src/engines/layout/layout.ts'
import { USUAL_COLLECTING } from '../../../src/learn/limits.ts'
import { networkCostOf } from '../../../src/learn/machine/costs.ts'
import { planMachine } from '../../../src/learn/machine/plan.ts'
import { runSizesOf } from '../../../src/learn/machine/run-sizes.ts'
import { schedulePosition } from '../../../src/learn/maths/schedules.ts'
import { Sizer } from '../../../src/learn/sizes/sizer.ts'
import type { IterationSizes } from '../../../src/learn/sizes/sizes.ts'
import type { Clock } from '../../../src/ports/clock.ts'
import type { AllReduce, GroupCall, GroupDescription, StateDigest, Worked } from '../../../src/ports/group.ts'
import type { Learner, Progress } from '../../../src/ports/learner.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import { StillCore } from '../../../src/sim/still-core.ts'

const CORES = 16
/** HalfCheetah in `npm run bench -- shards`: its step, and the busiest of 16 shards with its worker at 22.6 µs for each step of the host. */
const STEP = { stepMs: 0.13, cpuMs: 0.13, workerBytes: 100e6 }
export const STEPS_PER_MS = 1 / 0.0226
/** The virtual time of `update`. */
export const UPDATE_MS = 250

export class CostedCore extends StillCore {
  /** The end of the last iteration in a group. */
  ended = { atMs: Number.NaN, steps: Number.NaN, rollout: Number.NaN }
  readonly #sizer: Sizer
  readonly #clock: Clock
  readonly #epochs: number
  readonly #cpuMs: (values: number) => number
  #steps = { own: 0, all: 0 }
  /** The time for which the last iteration waited for the link, and could collect ahead. */
  #idleMs = 0

  constructor(settings: LearnerSettings, clock: Clock, members: number, link: Link) {
    super(settings)
    const { algorithm, network } = settings
    const { horizonSeconds: seconds, horizonSteps: steps, hyperparameters } = algorithm
    const [run, epochs, collectsAhead] = [runSizesOf(settings, 1), Number(hyperparameters.epochs), hyperparameters.policyLag === 1]
    const machine = planMachine({
      ...{ cores: CORES, kernelCores: CORES, mostShards: CORES, mostWorkersEach: Infinity, memoryBytes: 16e9, openFiles: 4_096 },
      ...{ spareThreads: Infinity, workerThreads: 2 },
      ...{ run, members, collectsAhead, step: STEP, network: networkCostOf(layout(network)), updates: { epochs } },
      ...{ budget: seconds ? { seconds } : { steps }, inPython: true, keepsEnvironments: false, wholeVectors: false, given: {} },
    })
    this.#sizer = new Sizer({ ...settings, machine: { ...machine, summary: '' } }, () => run)
    this.#sizer.position = () => [this.#steps.all, schedulePosition(algorithm, this.#steps.all, clock.now()), this.#steps.own]
    this.#clock = clock
    this.#epochs = epochs
    this.#cpuMs = (values) => allReduceOf(members, values, link).cpuMs
    Object.assign(this.description, { group: { ...this.#describe(this.#sizer.stated), collectsAhead } })
  }

  override update(): void {
    super.update()
    this.#count(UPDATE_MS * STEPS_PER_MS)
  }

  override progress(holding: boolean, cpuMs: number | null): Progress {
    const iteration = { ...this.#describe(this.#sizer.inGroup(1)), growing: this.#sizer.growing }
    return { ...super.progress(holding, cpuMs), steps: this.#steps.own, position: this.#digest(), iteration }
  }

  /** Answers the group's calls in the place of `learner`, which runs this core. */
  serve(learner: Learner): void {
    const stand = learner.inGroup!.bind(learner)
    // The learner waits after this member's answer, until the group releases it.
    Object.assign(this, { member: { answer: () => null, finishAlone: () => undefined, nextSteps: () => 0 } })
    learner.inGroup = async (call, allReduce) => {
      const sizer = this.#sizer
      if (call.kind === 'begin') return { stateDigest: await this.#iterate(call, allReduce!) }
      if (call.kind === 'stand') await stand(call)
      if (call.kind === 'load') [this.#steps.all, sizer.groupDemand] = [call.state.sums[0]!, [call.state.sums[1]!, call.state.sums[2]!]]
      if (call.kind !== 'save') return { stateDigest: this.#digest() }
      const values = new Float32Array(3 * this.description.parameterCount)
      return { state: { sums: Float64Array.of(this.#steps.all, ...sizer.groupDemand), values } }
    }
  }

  async #iterate({ share, scheduleAt, growth }: GroupCall & { kind: 'begin' }, allReduce: AllReduce): Promise<StateDigest> {
    const [clock, sizer] = [this.#clock, this.#sizer]
    const { steps: rollout, updates } = this.#describe(sizer.inGroup(share, scheduleAt, growth))
    const ownSteps = Math.round(share * rollout)
    const collecting = (USUAL_COLLECTING * ownSteps) / STEPS_PER_MS
    const ahead = this.description.group!.collectsAhead ? Math.min(collecting, this.#idleMs) : 0
    const worked: Worked = { collecting, updating: ownSteps / STEPS_PER_MS - collecting, ahead }
    const stage = async (ms: number, sums: readonly number[], values: number): Promise<Float64Array> => {
      await clock.sleep(ms + this.#cpuMs(values))
      const sentAtMs = clock.now()
      const total = await allReduce({ weight: 1, sums: Float64Array.from(sums), values: new Float32Array(values).fill(1) })
      this.#idleMs += clock.now() - sentAtMs
      return total.sums
    }
    this.#idleMs = 0
    const [steps, wanted, least] = await stage(collecting - ahead, [ownSteps, ...sizer.demand], 0)
    for (let i = 0; i < updates; i++) await stage(worked.updating / updates, [], this.description.parameterCount)
    sizer.groupDemand = [wanted!, least!]
    this.#count(ownSteps, steps)
    this.ended = { atMs: clock.now(), steps: this.#steps.all, rollout }
    return { ...this.#digest(), ownSteps, worked }
  }

  #count(own: number, all = own): void {
    this.#steps = { own: this.#steps.own + Math.round(own), all: this.#steps.all + Math.round(all) }
  }

  #describe({ rollout, minibatches }: IterationSizes): GroupDescription {
    return { steps: rollout, updates: this.#epochs * minibatches, exchanges: 1 + this.#epochs * minibatches }
  }

  #digest(): StateDigest {
    const [steps, scheduleAt] = this.#sizer.position()
    return { digest: steps >>> 0, steps, scheduleAt, ownSteps: 0, movedSquares: 0 }
  }
}
