/** Generates the type of the hyperparameters that `train` takes, from the names that it accepts. `node scripts/flags.ts` writes the file. */

import { ALGORITHMS, algorithmNamed } from '../src/learn/algorithms/registry.ts'
import type { HyperparameterRule } from '../src/learn/algorithms/rules.ts'
import { keywordsOfTrain, PARAMETERS } from '../src/session/train/request.ts'
import { EXTRA_ASSIGNMENTS } from '../src/settings/new-run.ts'
import { conversionsOf } from '../src/settings/sb3/conversions.ts'
import { camelCase } from '../src/util/advice.ts'

const LAYERS = 'readonly number[] | string'

/** The settings that no algorithm declares with a rule. Any that is not listed here takes `Value`. */
const OTHERS: Readonly<Record<string, readonly [type: string, about: string]>> = {
  layers: [LAYERS, 'The widths of the hidden layers, such as [64, 64]'],
  criticLayers: [LAYERS, "The widths of the critic's hidden layers"],
  criticOnly: ['readonly (string | number)[] | string', 'The keys of a Dict or Tuple observation that only the critics read'],
  activation: ["'tanh' | 'relu' | 'silu'", 'The activation function'],
  observationLayout: ["'table' | 'grid' | 'image' | 'flat'", 'How the network reads a Box with several axes'],
  memory: ['number', 'The units of a GRU, for a partially observable environment'],
  frameStack: [
    'number | string | readonly string[] | Readonly<Record<string, number>>',
    'The number of observations that the policy sees at once, or that number for some parts, such as { camera: 4, joints: 8 }',
  ],
  actionHistory: ['number', 'The number of its last actions that the policy sees, for an environment whose actions take effect late'],
  maxRows: ['number', 'The rows that a sequence is padded to in training'],
  trialEpisodes: ['number', 'For meta-learning: the episodes over which the policy keeps its recurrent state'],
  horizonSteps: ['number', 'The step at which the schedules end, for a run that is trained in several calls'],
  horizonSeconds: ['number', 'The time at which the schedules end, for a run that is trained in several calls'],
  opponent: ['string', 'In a game: the opponent of evaluations'],
  maxStepsPerSecond: ['number', "A limit on this peer's speed"],
  checkpointSeconds: ['number', 'The time between checkpoints'],
}

function typeOf(rule: HyperparameterRule): readonly string[] {
  if (rule.kind === 'choice') return rule.choices.map((choice) => `'${choice}'`)
  return rule.kind === 'boolean' ? ['boolean'] : rule.kind === 'optional' ? ['number', 'null'] : ['number']
}

export function trainHyperparameters(): string {
  const { flags, hyperparameters } = keywordsOfTrain()
  const rules = ALGORITHMS.flatMap((id) => Object.entries(algorithmNamed(id).hyperparameters))
  // Such a name also takes the texts of Stable-Baselines3, as in entCoef: 'auto'.
  const converted = ALGORITHMS.flatMap(conversionsOf).flatMap(({ names }) => names.map(camelCase))
  const taken = [...flags, ...PARAMETERS, 'network'].map(camelCase)
  const names = [...new Set([...hyperparameters, ...EXTRA_ASSIGNMENTS].map(camelCase))].filter((name) => !taken.includes(name)).sort()
  const members = names.flatMap((name) => {
    const own = rules.filter(([ours, { sb3, cleanRl }]) => [ours, sb3 ?? '', cleanRl ?? ''].map(camelCase).includes(name))
    const isRenamed = own.some(([ours, { theirValues }]) => ours !== name && theirValues !== undefined)
    const kinds = [...new Set([...own.flatMap(([, rule]) => typeOf(rule)), ...(converted.includes(name) ? ['string'] : [])])].join(' | ')
    const [type, about] = OTHERS[name] ?? [isRenamed || own.length === 0 ? 'Value' : kinds, own[0]?.[1].about]
    return [...(about ? [`  /** ${about[0]!.toUpperCase()}${about.slice(1).replace(/\.$/, '')}. */`] : []), `  readonly ${name}?: ${type}`]
  })
  return [
    '/** Made by `node scripts/flags.ts` from the names that `train` accepts; a test compares. */',
    '',
    'type Value = number | boolean | string | null | object',
    '',
    "/** The hyperparameters of all algorithms, by Grapevine's, Stable-Baselines3's and CleanRL's names in camel case (docs/hyperparameters.md). */",
    'export interface Hyperparameters {',
    ...members,
    '}',
    '',
  ].join('\n')
}
