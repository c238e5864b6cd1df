/**
 * Makes the animations (films) of a report, which show the policy at the beginning, in the middle and at the end of its run. The last one
 * shows the policy that the summary describes, acting as it was judged. It is loaded as by `eval --gif`, so a custom environment runs only if the user has named it. Nothing here rejects: an animation that
 * cannot be made is replaced by a note that says why.
 */

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { refusalIn } from '../../daemon/results/refused.ts'
import { alreadyChosen } from '../../daemon/results/run-policy.ts'
import type { Engine } from '../../engines/engine.ts'
import { Curves } from '../../observe/dashboard/history.ts'
import { encodeGif } from '../../observe/reports/gif.ts'
import type { Film, Playing } from '../../observe/reports/run-report.ts'
import { withTilde } from '../../platform/node/data-folder.ts'
import { interruptible } from '../../platform/node/interrupts.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { playPictures } from '../../policies/play.ts'
import type { RunAt } from '../../ports/hosts.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { engineFor, evaluatePolicy } from '../../saved/evaluate-policy.ts'
import { type EnvironmentChoice, playedHere } from '../../saved/played-environment.ts'
import { runCheckpoints } from '../../saved/run-checkpoints.ts'
import { fromCheckpoint, loadSavedPolicy, type SavedPolicy } from '../../saved/saved-policy.ts'
import { hinted } from '../../session/results/hints.ts'
import { listCheckpoints, readCheckpoint } from '../../store/checkpoints.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { listSnapshots } from '../../store/snapshots.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import {
  EVAL_SEED,
  FILM_CANDIDATES,
  FILM_HEIGHT,
  FILM_MS,
  FILM_STEP_MS,
  FILM_WIDTH,
  GIF_FRAME_MS,
  MAX_FILM_BYTES,
  MAX_FILM_FRAMES,
  MAX_FILM_PLAY_MS,
  MAX_FILM_STEPS,
} from '../limits.ts'

/** The earlier stages: each one's position as a share of the run's steps, and how far from that position a stored policy may be. */
const EARLIER = [
  { stage: 'Beginning', share: 0, within: 0.1 },
  { stage: 'Middle', share: 0.5, within: 0.3 },
] as const

/** The error codes about which the user can do nothing, so no advice is printed. */
const FINAL_CODES = ['no_picture', 'program_learns', 'no_checkpoint', 'bad_checkpoint']

/**
 * Plays the run's policies and returns their animations. `network` is the value of `--network`. In the result, `advice` says why animations
 * are missing if the user can fix that, and is otherwise null.
 */
export async function gatherPlaying(
  { path, run }: RunAt,
  summary: RunSummary | undefined,
  choice: EnvironmentChoice,
  network: string | null,
): Promise<Playing & { readonly advice: string | null }> {
  const films: Film[] = []
  try {
    // This comes first, because loading a checkpoint already creates an instance.
    const own = (await stat(path)).isDirectory() ? (await runCheckpoints(folderStorage(resolve(path)), path, run)).own : null
    const refused = own && refusalIn(path, own, 'playing')
    if (refused)
      return { films, notes: [`The policy is not shown playing, because ${refused}; grapevine eval --gif plays it.`], advice: null }
    const chosen = own && summary?.last && (await alreadyChosen(path, run))
    const loading = { ...choice, needsArguments: true } as const
    const best = chosen && !chosen.isLast ? chosen : null
    const last = await hinted(
      async () => (best ? fromCheckpoint(best.checkpoint, best.from, loading) : loadSavedPolicy(path, loading, run)),
      path,
    )
    const { played, differences } = await hinted(() => playedHere(last, loading, last.checkpoint !== null))
    const engine = await engineFor(last.facts, network)
    const deterministic = !(summary?.sampled ?? played.facts.needsSampling)
    const play = { deterministic, episode: interruptible(() => ordinaryEpisode(played, engine, deterministic)) }
    films.push(await hinted(() => interruptible(() => filmOf(best ? 'Best' : 'End', played, engine, play))))
    const notes = differences.length === 0 ? [] : [withTilde(`The environment differs from training: ${differences.join('; ')}.`)]
    for (const { stage, policy } of (await stat(path)).isDirectory() ? await earlierPolicies(path, last, choice) : []) {
      if (policy === null) notes.push(`No policy from the ${stage.toLowerCase()} of this run was kept.`)
      else {
        const here = { ...policy, facts: { ...policy.facts, environment: played.facts.environment } }
        films.splice(
          -1,
          0,
          interruptible(() => filmOf(stage, here, engine, play)),
        )
      }
    }
    return { films, notes, sampled: !deterministic, advice: null }
  } catch (error) {
    const what = films.length === 0 ? 'The policy is not shown playing.' : 'Not every stage is shown.'
    const note = withTilde(`${what} ${reasonOf(error)}`)
    return { films, notes: [note], advice: error instanceof GrapevineError && FINAL_CODES.includes(error.code) ? null : note }
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof GrapevineError && error.code === 'unknown_environment')
    return 'Its environment is a custom one, and a run does not store its code; name it with --env MODULE.'
  return messageOf(error).replace('; leave out --gif', '').replace('This policy cannot be played yet: its', 'Its')
}

/**
 * The policies for the earlier stages, from the snapshots that the daemon saved during training. If the folder has no snapshots, its
 * checkpoints are used.
 */
async function earlierPolicies(path: string, last: SavedPolicy, choice: EnvironmentChoice) {
  const { run, steps } = last.facts
  const storage = folderStorage(resolve(path))
  const digits = digitsOf(run)
  const snapshots = await listSnapshots(storage, run)
  const files = snapshots.length > 0 ? snapshots : (await listCheckpoints(storage)).filter((file) => file.run === digits)
  const read = await Promise.all(files.map(({ name }) => readCheckpoint(storage, name, digits)))
  const kept = read.flatMap(({ checkpoint }) => (checkpoint !== null && checkpoint.facts.steps < steps ? [checkpoint] : []))
  return EARLIER.map(({ stage, share, within }) => {
    const off = ({ facts }: (typeof kept)[number]) => Math.abs(facts.steps / steps - share)
    const [nearest] = kept.filter((one) => off(one) <= within).sort((a, b) => off(a) - off(b))
    return { stage, policy: nearest === undefined ? null : fromCheckpoint(nearest, stage, choice) }
  })
}

/** Of the first FILM_CANDIDATES episodes, the one with the median return. It is the first if they take too long, or cannot be played. */
function ordinaryEpisode(policy: SavedPolicy, engine: Engine, deterministic: boolean): number {
  // An animation of a game has the policy in the first seat, which it has in every second episode.
  const every = policy.facts.environment.players ? 2 : 1
  let deadlineMs: number | undefined
  const progress = () => {
    deadlineMs ??= systemClock.now() + MAX_FILM_PLAY_MS
    if (systemClock.now() > deadlineMs) throw new Error('The episodes take too long.')
  }
  try {
    const how = { episodes: every * FILM_CANDIDATES, deterministic, seed: EVAL_SEED, mostLength: MAX_FILM_STEPS, progress }
    const { outcomes, inOrder } = evaluatePolicy(policy, engine, { ...how, broken: 'worst' })
    const returns = outcomes.flatMap((outcome, episode) => (outcome && episode % every === 0 ? { episode, value: outcome.value } : []))
    return inOrder ? 0 : returns.sort((a, b) => a.value - b.value)[Math.floor(returns.length / 2)]!.episode
  } catch {
    // The animation meets the same fault, and reports it.
    return 0
  }
}

function filmOf(stage: Film['stage'], policy: SavedPolicy, engine: Engine, play: { deterministic: boolean; episode: number }): Film {
  let deadlineMs: number | undefined
  const isLate = () => {
    // Start the clock at the first frame, because creating an environment may take longer than playing it.
    deadlineMs ??= systemClock.now() + MAX_FILM_PLAY_MS
    return systemClock.now() > deadlineMs
  }
  const how = { ...play, seed: EVAL_SEED, width: FILM_WIDTH, height: FILM_HEIGHT, maxFrames: MAX_FILM_STEPS + 1, isLate }
  const pictures = playPictures(policy, engine, how)
  const frames = new Curves<Uint8Array>(MAX_FILM_FRAMES)
  let final: Uint8Array | undefined
  let next = pictures.next()
  for (; next.done !== true; next = pictures.next()) {
    final = next.value
    frames.add(final)
  }
  const episode = next.value
  const lastsMs = Math.min(FILM_MS[1], Math.max(FILM_MS[0], episode.steps * FILM_STEP_MS))
  return { stage, trainedSteps: policy.facts.steps, episode, gif: boundedGif([...new Set([...frames.points, final!])], lastsMs) }
}

/** Encodes the GIF, dropping frames until it fits in MAX_FILM_BYTES. The last frame, which shows how the episode ended, is always kept. */
function boundedGif(frames: readonly Uint8Array[], lastsMs: number): Uint8Array {
  const gif = encodeGif(frames, FILM_WIDTH, FILM_HEIGHT, Math.max(GIF_FRAME_MS, lastsMs / frames.length))
  const every = Math.ceil(gif.length / MAX_FILM_BYTES)
  return every === 1
    ? gif
    : boundedGif(
        frames.filter((_, i) => (frames.length - 1 - i) % every === 0),
        lastsMs,
      )
}
