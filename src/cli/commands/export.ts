/** `grapevine export PATH`: writes a trained policy for other programs. */

import { Option } from 'commander'
import type { Chosen } from '../../daemon/results/run-policy.ts'
import { PART_ORDER } from '../../envs/contract/options/order.ts'
import { type Figure, figureOf, figureText } from '../../observe/figure.ts'
import { terminalSafe } from '../../observe/format.ts'
import type { RunAt } from '../../ports/hosts.ts'
import { programOf } from '../../session/program-words.ts'
import { reportedPlay, warningsTo } from '../../session/results/hints.ts'
import { peerTable } from '../../session/results/peer-table.ts'
import { withProgress } from '../../session/results/progress.ts'
import { summaryOfPolicy } from '../../session/train/summary.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import { sampleOf } from '../../util/statistics.ts'
import { type AddCommand, examples } from '../command.ts'
import { MAX_EVAL_EPISODES } from '../limits.ts'
import { addSavedArguments, chosenReplica, environmentChoice, namedRuns, savedPolicy, usualReplica, wholeFlag } from '../policies/saved.ts'

interface Flags {
  readonly run?: string
  readonly of?: string
  readonly format?: string
  readonly out?: string
  readonly inputs?: string
  readonly episodes?: string
  readonly env?: string
  readonly set?: readonly string[]
  readonly network?: string
  readonly json?: boolean
  readonly summary?: string
}

function episodesOf(given: string | undefined, of: string): number | undefined {
  if (given === undefined) return undefined
  if (of === 'swarm' || of === 'mean') return wholeFlag('--episodes', given, 1, MAX_EVAL_EPISODES)
  throw usageError('--episodes needs --of swarm or --of mean: other exports play only what a comparison needs.')
}

/** The return of a policy that a comparison has chosen, as `runs` shows it. If episodes were `given`, it is their mean. */
async function comparedFigure({ path }: RunAt, chosen: Chosen | null, given?: number): Promise<Figure | null> {
  if (!chosen?.score) return null
  const { summaryOfFolder } = await import('../pages/recorded-run.ts')
  const ofRun = given ? undefined : await summaryOfFolder({ path, run: chosen.checkpoint.facts.run })
  if (ofRun === undefined) return figureOf(chosen.score)
  const { mean, std, episodes } = summaryOfPolicy(chosen.checkpoint.facts, chosen, ofRun)
  return { mean, std, episodes }
}

export const addExport: AddCommand = (program, { io }) => {
  const command = addSavedArguments(program.command('export'))
    .description('Export a trained policy as safetensors, ONNX or TensorFlow.js.')
    .option('--format <name>', 'safetensors, onnx or tfjs (by the ending of --out)')
    .option('--out <file>', 'output file; a folder for tfjs')
    .option('--inputs <form>', 'of an ONNX model: flat (default), or named parts with history as state')
    .option('--episodes <n>', 'episodes for each policy of --of swarm or mean')
    .option('--json', 'print one JSON object')
    // With this hidden flag, Python's `train` passes the run's summary as JSON, and gets back a summary of the exported policy.
    .addOption(new Option('--summary <json>').hideHelp())
    .addHelpText(
      'after',
      examples('grapevine export ~/.grapevine/default --out policy.safetensors', 'grapevine export ./run --out policy.onnx'),
    )
  command.action(async (path: string | undefined, { run, of: asked, env, set, format: given, out, network, json, ...flags }: Flags) => {
    const { EXPORT_FORMATS, exportPolicy, formatOf, onnxInputsOf } = await import('../../saved/export-policy.ts')
    const format = given ?? formatOf(out ?? '')
    const chosen = EXPORT_FORMATS.find((name) => name === format)
    if (chosen === undefined) throw usageError(`--format must be ${EXPORT_FORMATS.join(', ')}, not "${format}".`)
    if (out === undefined) throw usageError('export needs --out: the file to write (for tfjs, the folder).')
    const inputs = onnxInputsOf(flags.inputs, chosen)
    const [at] = await namedRuns('export', path, run, io.err)
    const of = asked ?? (await usualReplica(at))
    const episodes = episodesOf(flags.episodes, of)
    const choice = await environmentChoice(env, set, io.err)
    const { hostFetcher, missingHostsNote } = await import('../hosts/whole-run.ts')
    const notes: string[] = []
    const warn = (message: string): void => {
      notes.push(message)
      warningsTo(io.err)(message)
    }
    const request = { ...at, choice, network, episodes, fetchHosts: hostFetcher(io), warn }
    const replica = await chosenReplica(of, request, io.err)
    const hostsNote = missingHostsNote(replica?.hosts)
    const policy = await savedPolicy(replica, request).catch(async (error: unknown) => {
      if (!(error instanceof GrapevineError && error.code === 'program_learns') || chosen !== 'safetensors') throw error
      // If a custom training loop trains the run, Grapevine cannot play its policy, but can still export its parameters.
      const { exportParameters } = await import('../../saved/export-parameters.ts')
      const { task, ...rest } = await exportParameters(replica ?? at.path, out)
      const told = {
        out,
        format,
        from: rest.from,
        environment: task,
        version: rest.version,
        returnMean: rest.returnMean,
        evaluation: null,
        ...hostsNote.json,
      }
      io.out.write(
        json
          ? `${JSON.stringify(told)}\n`
          : `wrote ${terminalSafe(out)}: the parameters of ${terminalSafe(task)}, version ${rest.version}, from ${rest.from}\n${hostsNote.text}`,
      )
      return null
    })
    if (policy === null) return
    const { facts } = policy
    const undescribed = facts.network.own !== undefined && facts.graph === undefined
    const needed = network !== undefined || of === 'mean' || chosen === 'tfjs' || (chosen === 'onnx' && undescribed)
    const engine = needed
      ? await (await import('../../platform/node/own-network.ts')).registerSavedNetwork(facts.network, network ?? null)
      : null
    // `here` is the policy with the environment that it plays in on this machine. If the input is itself an exported file (`checkpoint` is
    // null), that file holds all that another format needs, so the environment is not loaded.
    const here = policy.checkpoint !== null || of === 'mean' ? await reportedPlay(policy, choice, io.err) : null
    const { evaluation: played, lacking } = await withProgress(io.err, (progress) =>
      exportPolicy(policy, chosen, out, { engine, inputs, played: of === 'mean' ? here!.played : null, episodes, progress }),
    )
    for (const { message } of played?.warnings ?? []) io.err.write(`grapevine: ${message}\n`)
    const evaluation = played === null ? await comparedFigure(at, replica, episodes) : figureOf(sampleOf([...played.returns]))
    const search = policy.searchCandidate === undefined ? null : await import('../../session/results/search-end.ts')
    const found = await search?.settingsBeside(out, replica!, policy, { env, network, options: choice.options ?? {} })
    const differences = here?.differences ?? []
    const order = here?.played.facts.environment.options[PART_ORDER]
    if (Array.isArray(order) && chosen !== 'safetensors' && inputs === 'flat')
      warn(`The model has its parts in the order of training, which is not that of this environment: ${order.join(', ')}.`)
    if (lacking !== null) io.err.write(`grapevine: ${lacking}\n`)
    const { environment, version, returnMean } = facts
    const report = {
      out,
      format,
      from: policy.from,
      environment: environment.id,
      version,
      returnMean,
      evaluation,
      ...(differences.length === 0 ? {} : { differences }),
      ...(replica?.peers && { peers: replica.peers }),
      ...(replica && { chosen: { isLast: replica.isLast, host: replica.host ?? null, score: replica.score ?? null } }),
      ...(flags.summary && { summary: summaryOfPolicy(facts, replica, JSON.parse(flags.summary)) }),
      ...(notes.length === 0 ? {} : { notes }),
      ...hostsNote.json,
      ...found,
    }
    const tested = evaluation === null ? '' : `; mean return ${figureText(evaluation)}`
    io.out.write(
      json
        ? `${JSON.stringify(report)}\n`
        : `${peerTable(replica?.peers)}wrote ${terminalSafe(out)}: ${terminalSafe(environment.id)}, version ${version}, from ${policy.from}${tested}\n`,
    )
    if (found !== undefined && json !== true) io.out.write(search!.settingsLines(found, programOf(io)))
    if (json !== true) io.out.write(hostsNote.text)
  })
}
