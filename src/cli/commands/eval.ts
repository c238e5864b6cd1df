/** `grapevine eval PATH...`: plays whole episodes with a trained policy, or with several policies and rules for one table. */

import { Option } from 'commander'
import type { Engine } from '../../engines/engine.ts'
import { infoMetrics } from '../../envs/contract/infos/metrics.ts'
import { VECTOR_ROWS_MAX } from '../../envs/contract/limits.ts'
import { isRule } from '../../envs/identity/rule.ts'
import { namedSource } from '../../envs/identity/source.ts'
import { endTemplate, startTemplate } from '../../envs/python/life/template.ts'
import { playedEpisodes } from '../../learn/evaluate/evaluation.ts'
import { figureText, tooFewText } from '../../observe/figure.ts'
import { plural, mean as shownMean, terminalSafe } from '../../observe/format.ts'
import { infoLines, successText } from '../../observe/terminal/info-text.ts'
import { interruptible } from '../../platform/node/interrupts.ts'
import type { RunAt } from '../../ports/hosts.ts'
import type { Importance } from '../../ports/play.ts'
import type { PolicyFacts, PolicyFile } from '../../ports/policy.ts'
import { brokenRuleOf } from '../../saved/broken-rule.ts'
import type { PolicyPlay } from '../../saved/evaluate-policy.ts'
import { BY_CHECKPOINT, meantRun } from '../../saved/meant-run.ts'
import { withArgumentsIn } from '../../saved/saved-policy.ts'
import type { Output } from '../../session/io.ts'
import { hinted, reportedPlay, warningsTo } from '../../session/results/hints.ts'
import { peerTable } from '../../session/results/peer-table.ts'
import { withProgress } from '../../session/results/progress.ts'
import { earlyOptions } from '../../settings/assignments.ts'
import { usageError } from '../../util/errors.ts'
import { type AddCommand, examples } from '../command.ts'
import { EVAL_EPISODES, EVAL_SEED, GIF_FRAME_MS, GIF_PIXELS, MAX_EVAL_EPISODES, MAX_GIF_FRAMES } from '../limits.ts'
import { collected } from '../peer-options.ts'
import { repeatedText, seatLines } from '../policies/game-text.ts'
import { addSavedArguments, chosenReplica, environmentChoice, namedRuns, savedPolicy, usualReplica, wholeFlag } from '../policies/saved.ts'

interface Flags {
  readonly run?: string
  readonly of?: string
  readonly episodes: string
  readonly nEnvs?: string
  readonly seed: string
  readonly deterministic?: boolean
  readonly asJudged?: boolean
  readonly argumentsIn?: string
  readonly opponent?: string
  readonly gif?: string
  readonly env?: string
  readonly set?: readonly string[]
  readonly network?: string
  readonly explain?: boolean
  readonly accept?: readonly string[]
  readonly baseline?: string
  readonly vary?: readonly string[]
  readonly names?: string
  readonly json?: boolean
}

export const addEval: AddCommand = (program, { io }) => {
  const command = addSavedArguments(program.command('eval'))
    .argument('[others...]', 'further policies, or rules as .py, .ts or .js files, which play the same episodes')
    .description('Evaluate trained policies and report their episode returns.')
    .option('--baseline <path>', 'the rule or policy against which the others are measured')
    .option('--vary <key=a,b>', 'env.OPTION with several values, a situation each; repeatable', collected)
    .option('--episodes <n>', `number of episodes (${EVAL_EPISODES})`, String(EVAL_EPISODES))
    .option('--n-envs <n>', 'copies of the environment; 1 plays a test set in order')
    .option('--seed <n>', `seed of environments and actions (${EVAL_SEED})`, String(EVAL_SEED))
    .option('--deterministic', 'use greedy actions instead of sampling')
    .option('--opponent <name>', "in a game: random, the game's own, or a policy file")
    .option('--gif <file>', 'write an animation of the first episode')
    .option('--explain', 'rank observation features by the return lost when each is shuffled')
    .option('--accept <code>', 'broken_episodes counts those with what they had earned', collected)
    .option('--json', 'print one JSON object')
    // Python's `evaluate` is greedy by default, except for a policy that needs sampling.
    .addOption(new Option('--as-judged').hideHelp())
    // Python's `evaluate` passes an export, and with this flag the data folder that keeps its private arguments.
    .addOption(new Option('--arguments-in <folder>').hideHelp())
    // Python's `evaluate` names the players in a JSON list.
    .addOption(new Option('--names <json>').hideHelp())
    .addHelpText(
      'after',
      examples(
        'grapevine eval ~/.grapevine/default --deterministic',
        'grapevine eval ppo sac --baseline ./pid.py --env ./room.py --deterministic',
      ),
    )
  const evaluate = async (
    path: string | undefined,
    others: readonly string[],
    { run, of: asked, env, set, gif, explain, network, json, ...flags }: Flags,
  ) => {
    const wanted = wholeFlag('--episodes', flags.episodes, 1, MAX_EVAL_EPISODES)
    const copies = flags.nEnvs === undefined ? undefined : wholeFlag('--n-envs', flags.nEnvs, 1, VECTOR_ROWS_MAX)
    const seed = wholeFlag('--seed', flags.seed, 0, 4_294_967_295)
    const broken = brokenRuleOf(flags.accept)
    const isGreedy = ({ needsSampling }: PolicyFacts): boolean => flags.deterministic ?? (flags.asJudged === true && !needsSampling)
    if (env !== undefined && namedSource(env)?.inPython) {
      startTemplate(earlyOptions([set]).python, env)
      // Compile the WebAssembly kernels now, while the Python process from which the workers are forked (the template) is still importing
      // its packages.
      const { rankKernels } = await import('../../engines/wasm/builds.ts')
      rankKernels()
    }
    const named = await environmentChoice(env, set, io.err)
    const choice = { ...named, needsArguments: true as const }
    const { hostFetcher, missingHostsNote } = await import('../hosts/whole-run.ts')
    const requestFor = (at: RunAt) => ({ ...at, choice, network, fetchHosts: hostFetcher(io), warn: warningsTo(io.err) })
    const { baseline, vary = [], names } = flags
    const players = [...new Set([baseline, path, ...others].filter((one) => one !== undefined))]
    if (players.length > 1 || vary.length > 0 || names !== undefined || players.some(isRule)) {
      const [single] = Object.entries({ run, gif, explain, opponent: flags.opponent }).find(([, value]) => value !== undefined) ?? []
      if (single !== undefined)
        throw usageError(`--${single} is for one policy in one situation; leave it out, or evaluate that policy alone.`)
      const load = async (given: string) => {
        const request = requestFor((await namedRuns('eval', given, undefined, io.err))[0])
        return withArgumentsIn(flags.argumentsIn, await savedPolicy(await chosenReplica(asked ?? 'best', request, io.err), request))
      }
      const { printPlayers } = await import('../policies/players.ts')
      const how = { episodes: wanted, seed, nEnvs: copies, broken, network, isGreedy, json }
      return printPlayers({ ...how, players, names: names && JSON.parse(names), vary, choice, load }, io)
    }
    const [at] = await namedRuns('eval', players[0], run, io.err)
    const of = asked ?? (await usualReplica(at))
    const request = requestFor(at)
    const playOf = async ({ facts }: PolicyFile): Promise<PolicyPlay> => {
      const usual = { episodes: wanted, nEnvs: copies, deterministic: isGreedy(facts), seed, broken }
      if (flags.opponent === undefined) return usual
      const { chosenOpponent } = await import('../../saved/chosen-opponent.ts')
      const { usualPolicy } = await import('../../daemon/results/usual-policy.ts')
      const load = (given: string, id: string): Promise<PolicyFile> =>
        meantRun({ path: given, run: '' }, BY_CHECKPOINT, request.warn).then((meant) =>
          usualPolicy({ ...request, ...meant, choice: { ...named, id } }),
        )
      return { ...usual, opponent: await chosenOpponent(flags.opponent, facts, load, isGreedy) }
    }
    const chosen = await chosenReplica(of, request, io.err)
    const saved = async () => withArgumentsIn(flags.argumentsIn, await savedPolicy(chosen, request))
    const { played: policy, differences } = await reportedPlay(await saved(), choice, io.err)
    const { engineFor, evaluatePolicy, explainPolicy } = await import('../../saved/evaluate-policy.ts')
    const play = await playOf(policy)
    await warnOfStatistics(policy, io.err)
    const engine = await engineFor(policy.facts, network)
    if (gif !== undefined) await requireOwnGif(gif)
    const evaluation = await withProgress(io.err, (progress) =>
      hinted(() => interruptible(() => evaluatePolicy(policy, engine, { ...play, progress }))),
    )
    const { mean, deviation, sampled, games, nEnvs, warnings } = evaluation
    const [metrics, counted] = [infoMetrics(evaluation), playedEpisodes(evaluation)]
    const episodes = counted.returns.length
    for (const { message } of warnings) io.err.write(`grapevine: ${message}\n`)
    const explained = (progress: PolicyPlay['progress']) => interruptible(() => explainPolicy(policy, engine, { ...play, progress }))
    const parts = explain === true ? await withProgress(io.err, explained) : null
    if (gif !== undefined) await writeGif(policy, engine, play, gif)
    const repeated = games && repeatedText(games, episodes)
    if (repeated) io.err.write(`grapevine: ${repeated}\n`)
    const { environment, algorithm, version } = policy.facts
    const actions = sampled ? 'sampled' : 'greedy'
    const how = { episodes, deterministic: play.deterministic, actions, seed, nEnvs }
    const hostsNote = missingHostsNote(chosen?.hosts)
    const report = {
      environment: environment.id,
      algorithm,
      version,
      from: policy.from,
      ...how,
      mean,
      deviation,
      ...games,
      ...metrics,
      ...(differences.length === 0 ? {} : { differences }),
      ...(warnings.length === 0 ? {} : { warnings }),
      ...(chosen?.peers && { peers: chosen.peers }),
      ...hostsNote.json,
    }
    const { trialEpisodes } = environment.options
    const unit = trialEpisodes === undefined ? undefined : `${plural(episodes, 'trial')} of ${trialEpisodes} episodes`
    const played = games === undefined ? unit : `${plural(episodes, 'game')} against ${terminalSafe(games.opponent)}`
    const result = `${terminalSafe(environment.id)}, version ${version}, from ${policy.from}: mean return ${figureText({ mean, std: deviation, episodes }, played)} with ${sampled ? 'sampled actions' : 'greedy actions'}`
    const seats = games === undefined ? [] : seatLines(games, mean)
    const doubts = counted.tooFewEpisodes ? [tooFewText(counted.returns)] : []
    const text = [[result, ...successText(metrics)].join('; '), ...seats, ...infoLines(metrics), ...doubts].join('\n')
    const all = { ...report, ...counted, ...(parts === null ? {} : { parts }) }
    io.out.write(
      json ? `${JSON.stringify(all)}\n` : `${peerTable(chosen?.peers)}${text}\n${parts === null ? '' : ranking(parts)}${hostsNote.text}`,
    )
  }
  command.action((path, others, flags) => evaluate(path, others, flags).finally(endTemplate))
}

async function warnOfStatistics({ facts: { environment } }: PolicyFile, err: Pick<Output, 'write'>): Promise<void> {
  const [{ findEnvironment }, { unsavedTexts }] = await Promise.all([
    import('../../envs/registry.ts'),
    import('../../envs/rehearsal/check/findings.ts'),
  ])
  for (const text of await hinted(() => unsavedTexts(findEnvironment(environment.id, environment.options))))
    err.write(`grapevine: ${text}\n`)
}

function ranking(parts: readonly Importance[]): string {
  const width = Math.max(...parts.map(({ part }) => part.length))
  const lines = parts.map(
    ({ part, mean, lost }) => `  ${terminalSafe(part).padEnd(width)}  ${shownMean(lost)} (${shownMean(mean)} is left)`,
  )
  return `Return lost when a part of the observation is shuffled:\n${lines.join('\n')}\n`
}

/** Throws `usage` if `file` exists, and is no GIF of the size that `writeGif` makes. */
async function requireOwnGif(file: string): Promise<void> {
  const start = `GIF89a${new TextDecoder().decode(Uint16Array.of(GIF_PIXELS, GIF_PIXELS))}`
  const kind = { what: 'animation by Grapevine', mark: new RegExp(`^${RegExp.escape(start)}`) }
  await new (await import('../output-flag.ts')).OutputFlag(kind, '--gif', file).requireOurs()
}

async function writeGif(policy: PolicyFile, engine: Engine, how: PolicyPlay, file: string): Promise<void> {
  const [{ playPictures }, { encodeGif }, { writeOutputs }] = await Promise.all([
    import('../../policies/play.ts'),
    import('../../observe/reports/gif.ts'),
    import('../../platform/node/output-file.ts'),
  ])
  const pictures = playPictures(policy, engine, { ...how, width: GIF_PIXELS, height: GIF_PIXELS, maxFrames: MAX_GIF_FRAMES })
  const bytes = interruptible(() => encodeGif(pictures, GIF_PIXELS, GIF_PIXELS, GIF_FRAME_MS))
  await writeOutputs({ [file]: bytes })
}
