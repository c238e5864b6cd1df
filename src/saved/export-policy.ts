/** Writes a policy as safetensors, ONNX or a TensorFlow.js model. Each file is replaced atomically. */

import { join } from 'node:path'
import { createEngine } from '../engines/create.ts'
import { layout } from '../engines/layout/layout.ts'
import { findOwnModel } from '../engines/own-models.ts'
import { withSeals } from '../envs/identity/privacy/arguments.ts'
import { writeOutputs } from '../platform/node/output-file.ts'
import { SAMPLING_NOTE } from '../policies/exports/onnx-action.ts'
import type { EngineName } from '../ports/learner-settings.ts'
import type { PolicyFacts, PolicyFile } from '../ports/policy.ts'
import { sealTensors } from '../store/formats/sealed-tensors.ts'
import { policyTensors } from '../store/policy-file.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError, usageError } from '../util/errors.ts'
import { evaluatePolicy, type PolicyEvaluation, type PolicyPlay } from './evaluate-policy.ts'

export const EXPORT_FORMATS = ['safetensors', 'onnx', 'tfjs'] as const
export type ExportFormat = (typeof EXPORT_FORMATS)[number]

/** The format to use if the user gave none, inferred from the file extension. */
export function formatOf(out: string): ExportFormat {
  return /\.onnx$/i.test(out) ? 'onnx' : 'safetensors'
}

/** The inputs of an ONNX model: one `flat` row, or each part of the observation `named`. */
export const ONNX_INPUTS = ['flat', 'named'] as const
export type OnnxInputs = (typeof ONNX_INPUTS)[number]

/** Checks the user's choice of `inputs`. Throws `usage`. */
export function onnxInputsOf(given: unknown, format: ExportFormat): OnnxInputs {
  const inputs = ONNX_INPUTS.find((name) => name === (given ?? 'flat'))
  if (inputs === undefined) throw usageError(`The option "inputs" must be flat or named, not ${JSON.stringify(given)}.`)
  if (inputs === 'named' && format !== 'onnx')
    throw usageError('Only an ONNX model has named inputs; write to a file that ends in .onnx, or leave out the option "inputs".')
  return inputs
}

/** The number of episodes, and the seed, for evaluating the mean of several checkpoints, which has no recorded return. */
const MEAN_EPISODES = 20
const MEAN_SEED = 1

export interface ExportOptions {
  /** The engine that runs the policy, with the custom model registered if there is one. Null if that model's module was not given. */
  readonly engine: EngineName | null
  /** The same policy, set up for the environment in which it is evaluated before the export. Null skips the evaluation. */
  readonly played: PolicyFile | null
  readonly inputs?: OnnxInputs
  /** Set by the TypeScript library, whose messages name its options instead of flags. */
  readonly inLibrary?: true
  readonly episodes?: number | undefined
  readonly progress?: PolicyPlay['progress']
}

export interface ExportOutcome {
  readonly evaluation: PolicyEvaluation | null
  /** A message for the user about what the exported file lacks or how it must be read, or null. */
  readonly lacking: string | null
}

/** Writes `policy` to `out`. Throws `storage` if `out` cannot be written, and `network_layer` if the format does not support a layer. */
export async function exportPolicy(
  policy: PolicyFile,
  format: ExportFormat,
  out: string,
  { engine, played, inputs = 'flat', inLibrary, episodes = MEAN_EPISODES, progress }: ExportOptions,
): Promise<ExportOutcome> {
  const { facts, lacking } = await describedFacts(withSeals(policy.facts, policy.facts.run), format, engine)
  const play = { episodes, progress, deterministic: !facts.needsSampling, seed: MEAN_SEED, broken: 'worst' as const }
  const evaluation = played && engine && evaluatePolicy(played, await createEngine(engine, { deterministic: true }), play)
  const evaluated = { ...policy, facts: evaluation === null ? facts : { ...facts, returnMean: evaluation.mean } }
  if (format === 'tfjs') {
    const { loadBackend } = await import('../engines/tfjs/backend.ts')
    const { encodeLayersModel } = await import('../policies/exports/layers-model.ts')
    const { tf } = await loadBackend('cpu')
    const files = await encodeLayersModel(evaluated, tf)
    await writeOutputs(Object.fromEntries(Object.entries(files).map(([name, bytes]) => [join(out, name), bytes as Uint8Array])))
  } else await writeOutputs({ [out]: await encoded(evaluated, format, inputs) })
  const notes = [format === 'onnx' && inputs === 'flat' && stackingNote(facts, inLibrary), readingNote(facts, format)]
  return { evaluation, lacking: lacking ?? (notes.filter(Boolean).join(' ') || null) }
}

/** A flat input that is stacked in another way has the right size, so the model would run and act wrongly. */
function stackingNote({ observe }: PolicyFacts, inLibrary = false): string | null {
  if (!observe.some(({ kind }) => kind === 'stack' || kind === 'lastAction')) return null
  const option = inLibrary ? "{ inputs: 'named' }" : flag('inputs', 'named')
  return `This policy sees earlier steps, and its flat ONNX input needs each part stacked separately, as the model's metadata says. With ${option}, the model takes each part as the environment gives it, and keeps its history itself.`
}

/** What the user of a format that is run without Grapevine must know about its outputs. */
function readingNote(facts: PolicyFacts, format: ExportFormat): string | null {
  if (format === 'safetensors' || !facts.needsSampling) return null
  if (format === 'onnx') return SAMPLING_NOTE
  return 'This policy works only with sampled actions, so draw them from the softmax of `logits`, or from the Gaussian of `mean` and `logStd`.'
}

/** Adds the layer graph of a custom model to `facts`. The TensorFlow.js format already holds the layers and needs no graph. */
async function describedFacts(
  facts: PolicyFacts,
  format: ExportFormat,
  engine: ExportOptions['engine'],
): Promise<{ readonly facts: PolicyFacts; readonly lacking: string | null }> {
  if (facts.network.own === undefined || facts.graph !== undefined || format === 'tfjs') return { facts, lacking: null }
  if (engine === null)
    return {
      facts,
      lacking: `The file holds the weights alone; with ${flag('network', 'MODULE')} it is one that grapevine-rl/policy can run.`,
    }
  const { describeOwnModel } = await import('../policies/exports/own-graph.ts')
  try {
    return { facts: { ...facts, graph: describeOwnModel(findOwnModel(facts.network)) }, lacking: null }
  } catch (error) {
    if (format === 'onnx' || !(error instanceof GrapevineError && error.code === 'network_layer')) throw error
    const { layer, kind } = error.data
    return {
      facts,
      lacking: `The file holds the weights alone: grapevine-rl/policy cannot run the layer ${layer} (${kind}); use ${flag('format', 'tfjs')}.`,
    }
  }
}

async function encoded(policy: PolicyFile, format: Exclude<ExportFormat, 'tfjs'>, inputs: OnnxInputs): Promise<Uint8Array> {
  if (format === 'safetensors') return sealTensors(policyTensors(policy, layout(policy.facts.network).slices))
  return (await import('../policies/exports/onnx.ts')).encodeOnnx(policy, inputs)
}
