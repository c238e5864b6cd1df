/** The help of every command uses the terms of Stable-Baselines3 and Gymnasium. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { said } from './fake.ts'

/** Phrases to avoid, each with the field's term for it. */
const AVOIDED: readonly (readonly [RegExp, string])[] = [
  [/replay memory/i, 'replay buffer'],
  [/\ba memory\b/i, 'recurrent layer (GRU)'],
  [/\bpictures?\b/i, 'image observation'],
  [/\bchoices\b/i, 'discrete actions'],
  [/\bcollect\w* together/i, 'shared rollouts'],
  [/\bfound(s|ed|er|ers|ing| a)\b/i, 'create a run, creator'],
  [/\bdonors?\b/i, 'source peer'],
  [/\bstrangers?\b/i, 'untrusted peer'],
  [/\bheld\b/i, 'reached and sustained'],
  [/\btasks?\b/i, 'environment'],
  [/\bof (your|its|their|one's) own\b/i, 'custom'],
  [/\b(a|one) word\b/i, 'invite token'],
  [/\bleaves? with\b/i, 'exits with code'],
  [/\bgo(es|ing)? on\b/i, 'resume, continue'],
  [/\b(tells?|told)\b/i, 'report'],
  [/\banew\b/i, 'again'],
  [/\blikeliest\b/i, 'greedy'],
  [/\bprocessor\b/i, 'CPU'],
  [/hyper-parameter/i, 'hyperparameter'],
]

async function help(...words: readonly string[]): Promise<string> {
  const { code, out } = await said(words)
  assert.equal(code, 0, words.join(' '))
  return out
}

test('no help text uses a phrase for which the field has a term', async () => {
  const overview = await help('--help')
  const commands = [...overview.split('Examples:')[0]!.matchAll(/^ {2}([a-z]+) {2}/gm)].map(([, name]) => name!)
  assert.ok(commands.includes('start') && commands.includes('completion'), overview)
  const texts = [overview]
  for (const command of commands) {
    const common = await help(command, '--help')
    texts.push(common.includes('--help-all') ? await help(command, '--help-all') : common)
  }
  for (const text of texts) {
    const usage = text.split('\n')[0]
    for (const [phrase, term] of AVOIDED) assert.doesNotMatch(text.replace(/\s+/g, ' '), phrase, `${usage}: write "${term}" for ${phrase}`)
  }
})

test('the short help names --resume, and the whole help has sections', async () => {
  assert.match(await help('start', '--help'), /--resume/)
  assert.match(await help('start', '--help-all'), /What is trained:\n +--env.*Access:\n +--allow-python.*Output:\n +--metrics/s)
  assert.doesNotMatch(await help('join', '--help-all'), /Averaging:/)
})
