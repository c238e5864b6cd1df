/** Runs the jobs of a comparison on the slots of this machine and of `--hosts`, and shows their progress with the time left. */

import { withHostsFiles } from '../../launch/hosts-file.ts'
import { type Job, machinesOf } from '../../launch/slots/machines.ts'
import { JobQueue, type Outcome, type QueueListener } from '../../launch/slots/queue.ts'
import { timeLeft } from '../../launch/slots/time-left.ts'
import type { Task } from '../../launch/task.ts'
import { duration, terminalSafe } from '../../observe/format.ts'
import { availableCores } from '../../platform/node/cores.ts'
import { sshOptions } from '../../session/io.ts'
import { coresOfEach, type Host, hasRemote, isLocal, LOCALHOST, readHosts } from '../../settings/machines/hosts.ts'
import { wholeNumber } from '../../settings/values.ts'
import { type Given, read } from '../../sim/compare/grid.ts'
import { coresOf } from '../../sim/compare/ordinary.ts'
import { flag } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { MAX_JOBS, PROGRESS } from '../limits.ts'
import type { Checked } from './one-task/checked-job.ts'
import type { Voice } from './voice.ts'

export interface CellJob<Answer> extends Job {
  /** Names the run's settings. Runs with the same label take about equally long. */
  readonly label: string
  readonly seed: number
  /** The most steps of the run, if its record shows how many it has made. */
  readonly steps: number | undefined
  /** Takes the result, and returns its text for the progress line. */
  answered(answer: Answer, host: string): string
  /** Takes the reason of a failure, and returns it as it may be shown. */
  failed(reason: string): string
}

export interface Slots {
  /** The machines, each with its slots as `peers`. */
  readonly hosts: readonly Host[]
  readonly folder: string
  readonly task: Task | null
}

/** Reads `--hosts` and `--jobs`. This machine takes part unless `--jobs` is 0. Throws `usage`. */
export async function slotsOf(given: Given): Promise<Pick<Slots, 'hosts'>> {
  const named = given.hosts === undefined ? [] : read('hosts', readHosts((await withHostsFiles(given)).hosts))
  const own = named.find(isLocal)
  const withCores = named.find(({ cores }) => cores !== undefined)
  if (withCores !== undefined)
    throw usageError(
      `The runs of a comparison have equal cores, so that they are planned alike; replace cores= of ${withCores.name} by ${flag('cores')}.`,
    )
  const counted = own !== undefined && own.peers > 1 ? own.peers : undefined
  if (counted !== undefined && given.jobs !== undefined)
    throw usageError(`${flag('jobs')} and ${LOCALHOST}:${counted} both give the slots of this machine; leave one out.`)
  const usual = counted ?? coresOfEach(availableCores(), coresOf(given))
  const peers = read('jobs', wholeNumber(given.jobs ?? usual, hasRemote(named) ? 0 : 1, MAX_JOBS))
  return { hosts: [...(peers > 0 ? [{ ...own, name: LOCALHOST, peers }] : []), ...named.filter((host) => !isLocal(host))] }
}

/** Resolves when each job has been answered or has failed, when no machine is left, or after Ctrl-C. No job's process remains. */
export async function runJobs<Answer>(jobs: readonly CellJob<Answer>[], slots: Slots, voice: Voice): Promise<void> {
  const progress = new Progress(jobs, hasRemote(slots.hosts), voice)
  await queueJobs(jobs, slots, voice, progress, (job, steps) => progress.stepped(job, steps))
  if (!progress.isComplete && hasRemote(slots.hosts) && !voice.leaving.aborted)
    voice.warn(`No host is left for the remaining runs; fix what was reported for each, or leave ${flag('jobs', 0)} out to run them here.`)
}

/** Runs `jobs` on this machine, without progress lines. A job that could not end, as after Ctrl-C, gets no call of `ended`. */
export async function runHere<J extends Job, Answer>(
  jobs: readonly J[],
  slots: Slots,
  voice: Voice,
  ended: (job: J, outcome: Exclude<Outcome<Answer>, { readonly lost: string }>) => void,
): Promise<void> {
  await queueJobs<J, Answer>(jobs, { ...slots, hosts: [slots.hosts.find(isLocal) ?? { name: LOCALHOST, peers: 1 }] }, voice, {
    slots: () => undefined,
    began: () => undefined,
    ended: (job, _, outcome) => 'lost' in outcome || ended(job, outcome),
  })
}

async function queueJobs<J extends Job, Answer>(
  jobs: readonly J[],
  { hosts, folder, task }: Slots,
  voice: Voice,
  listener: QueueListener<J, Answer>,
  onSteps: (job: J, steps: number) => void = () => undefined,
): Promise<void> {
  const say = (text: string, isWarning: boolean) => (isWarning ? voice.warn(text) : voice.say(terminalSafe(text)))
  const { leaving, io } = voice
  const machines = await machinesOf<J, Checked<Answer>>(hosts, {
    words: ['compare', '--cell'],
    folder,
    task,
    ssh: sshOptions(io),
    say,
    onSteps,
  })
  const unwrapping: QueueListener<J, Checked<Answer>> = {
    slots: (count) => listener.slots(count),
    began: (job, host) => listener.began(job, host),
    // A job that has an answer without a result has met an objection, and so is lost.
    ended: (job, host, outcome) => listener.ended(job, host, 'answer' in outcome ? { answer: outcome.answer.result! } : outcome),
  }
  await new JobQueue(jobs, unwrapping, systemClock).run(machines, leaving)
}

interface Running {
  readonly beganAtMs: number
  steps: number
  /** The first count of its steps. Its pace is measured from there, which leaves its start-up out. */
  first?: { readonly atMs: number; readonly steps: number }
  /** Its whole duration at that pace, in seconds. */
  projected?: number
}

class Progress<Answer> implements QueueListener<CellJob<Answer>, Answer> {
  readonly #total: number
  readonly #namesHosts: boolean
  readonly #voice: Voice
  readonly #waiting: Set<CellJob<Answer>>
  readonly #running = new Map<CellJob<Answer>, Running>()
  readonly #finished: { readonly kind: string; readonly seconds: number }[] = []
  readonly #beganAtMs = systemClock.now()
  #saidAtMs = this.#beganAtMs
  #ended = 0
  #slots = 0

  constructor(jobs: readonly CellJob<Answer>[], namesHosts: boolean, voice: Voice) {
    this.#total = jobs.length
    this.#waiting = new Set(jobs)
    this.#namesHosts = namesHosts
    this.#voice = voice
  }

  get isComplete(): boolean {
    return this.#ended === this.#total
  }

  slots(count: number): void {
    this.#slots = count
  }

  began(job: CellJob<Answer>): void {
    this.#waiting.delete(job)
    this.#running.set(job, { beganAtMs: systemClock.now(), steps: 0 })
  }

  /** Between results, a line now and then gives the time left, since a run may take hours. */
  stepped(job: CellJob<Answer>, steps: number): void {
    const [running, nowMs] = [this.#running.get(job), systemClock.now()]
    if (running === undefined || job.steps === undefined) return
    const { first, beganAtMs } = running
    if (first === undefined && steps > 0) running.first = { atMs: nowMs, steps }
    if (first !== undefined && steps > Math.max(first.steps, running.steps)) {
      const leftMs = (Math.max(0, job.steps - steps) * (nowMs - first.atMs)) / (steps - first.steps)
      running.projected = (nowMs + leftMs - beganAtMs) / 1_000
    }
    running.steps = steps
    if (nowMs - this.#saidAtMs < Math.max(PROGRESS.leastMs, PROGRESS.share * (nowMs - this.#beganAtMs))) return
    this.#say(`${this.#ended} of ${this.#total} done, ${this.#running.size} running`)
  }

  ended(job: CellJob<Answer>, host: string, outcome: Outcome<Answer>): void {
    const seconds = (systemClock.now() - this.#running.get(job)!.beganAtMs) / 1_000
    this.#running.delete(job)
    const run = `${job.label}, seed ${job.seed}${this.#namesHosts ? `, on ${host}` : ''}`
    if ('lost' in outcome) {
      this.#waiting.add(job)
      this.#say(`${run}: starts again, because ${outcome.lost}`)
      return
    }
    this.#ended++
    if ('failure' in outcome) {
      const reason = job.failed(outcome.failure)
      this.#voice.event({ event: 'failure', setting: job.label, seed: job.seed, host, reason })
      this.#voice.warn(`${this.#ended} of ${this.#total}: ${run}: failed: ${reason}`)
      return
    }
    this.#finished.push({ kind: job.label, seconds })
    this.#say(`${this.#ended} of ${this.#total}: ${run}: ${job.answered(outcome.answer, host)}`)
  }

  #say(text: string): void {
    const nowMs = systemClock.now()
    const left = timeLeft({
      finished: this.#finished,
      running: [...this.#running].map(([{ label }, { beganAtMs, projected }]) => ({
        kind: label,
        seconds: (nowMs - beganAtMs) / 1_000,
        projected,
      })),
      waiting: [...this.#waiting].map(({ label }) => label),
      slots: this.#slots,
    })
    this.#saidAtMs = nowMs
    this.#voice.say(terminalSafe(`${text}${left === null || this.isComplete ? '' : `; ${duration(left)} left`}`))
  }
}
