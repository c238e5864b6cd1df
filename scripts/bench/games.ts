/**
 * What the defaults reach in the built-in games, beside the goals. Exits with code 1 where a goal is missed.
 *
 *   npm run bench -- games [--parts connect-four,peers,kuhn] [--seeds 3] [--seed 1] [--games 400] [--steps N] [--data-dir FOLDER]
 *
 * connect-four  One real peer trains to the end of its schedules, or for 10 CPU minutes of the whole process if that comes first. Its best
 *               checkpoint, which `grapevine eval` takes, and its last one play the searches of 2 and 4 plies: half of the games in each seat, from the
 *               empty board. The goals are for the best checkpoint with sampled actions. About 5 CPU minutes.
 * peers         Four simulated peers make a quarter of those steps each, beside one that makes a quarter; the schedules of both end with their
 *               last step. About 8 CPU minutes.
 * kuhn          The exact exploitability of one real peer at the end of its schedules, for --seeds seeds. About 15 CPU seconds a seed.
 *
 * --steps replaces the presets' horizonSteps. --data-dir keeps the real peers' data folders.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { createEngine } from '../../src/engines/create.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { createPeer, type Peer } from '../../src/index.ts'
import type { ActingReplica } from '../../src/learn/evaluate/episode-runner.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { playedVector } from '../../src/learn/evaluate/match.ts'
import type { Outcomes } from '../../src/learn/evaluate/results.ts'
import { MAX_EVALUATION_ROWS } from '../../src/learn/limits.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { replicaOf, runCell } from '../../src/sim/compare/cell.ts'
import { chosen, numberOf } from '../usage.ts'
import { printTable } from './markdown.ts'

const CONNECT_FOUR = 'ConnectFour-v0'
const KUHN = 'KuhnPoker-v0'
const CPU_SECONDS = 600
/** Least shares of games won, by opponent. */
const WIN_GOALS = { 'search-2': 0.8, 'search-4': 0.6 }
const EXPLOITABILITY_GOAL = 0.05
const PEERS = 4
const OPPONENTS = Object.keys(WIN_GOALS) as readonly (keyof typeof WIN_GOALS)[]
const COLUMNS = ['actions', ...OPPONENTS.map((opponent) => `% won / drawn / lost against ${opponent}`)]

interface Plan {
  readonly seed: number
  readonly seeds: number
  readonly games: number
  readonly folder: string
  stepsOf(env: string): number
}

const PARTS: Readonly<Record<string, (plan: Plan) => Promise<void>>> = { 'connect-four': connectFour, peers, kuhn }

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      parts: { type: 'string', default: Object.keys(PARTS).join() },
      seeds: { type: 'string', default: '3' },
      seed: { type: 'string', default: '1' },
      games: { type: 'string', default: '400' },
      steps: { type: 'string' },
      'data-dir': { type: 'string' },
    },
  })
  const parts = values.parts.split(',').map((part) => PARTS[chosen('parts', 'part', part, Object.keys(PARTS))]!)
  const numbers = { seed: numberOf(values, 'seed'), seeds: numberOf(values, 'seeds'), games: numberOf(values, 'games') }
  const stepsOf = (env: string) => (values.steps === undefined ? preset('ppo', env).horizonSteps : numberOf(values, 'steps'))
  const folder = values['data-dir'] ?? mkdtempSync(join(tmpdir(), 'grapevine-games-'))
  try {
    for (const part of parts) await part({ ...numbers, stepsOf, folder })
  } finally {
    if (values['data-dir'] === undefined) rmSync(folder, { recursive: true, force: true })
  }
}

async function connectFour(plan: Plan): Promise<void> {
  const { peer, steps, cpuSeconds } = await trained(CONNECT_FOUR, plan.seed, plan)
  const rows: string[][] = []
  const won: Record<string, number> = {}
  for (const which of ['best', 'self'] as const) {
    for (const deterministic of [false, true]) {
      const row = [which === 'best' ? 'best' : 'last', actionsName(deterministic)]
      for (const opponent of OPPONENTS) {
        const games = await peer.evaluate({ of: which, opponent, deterministic, episodes: plan.games })
        won[opponent] ??= games.wins! / plan.games
        row.push(`${shares(games as Outcomes)} (${games.distinctGames} distinct games)`)
      }
      rows.push(row)
    }
  }
  console.log(`\n${CONNECT_FOUR}, one peer: ${steps} steps in ${Math.round(cpuSeconds)} CPU seconds`)
  printTable(['checkpoint', ...COLUMNS], rows)
  for (const opponent of OPPONENTS) {
    judge(won[opponent]! >= WIN_GOALS[opponent], `won ${won[opponent]} against ${opponent}; the goal is ${WIN_GOALS[opponent]}`)
  }
}

async function peers({ seed, games, stepsOf }: Plan): Promise<void> {
  const steps = Math.ceil(stepsOf(CONNECT_FOUR) / PEERS)
  const played = {
    environment: { id: CONNECT_FOUR, options: {} },
    wrappers: [],
    network: presetNetwork('ppo', preset('ppo', CONNECT_FOUR).network, CONNECT_FOUR, {}),
  }
  const engine = await createEngine('wasm', { deterministic: true })
  const evaluators = OPPONENTS.map((opponent) => {
    const vector = playedVector(played, makeVectorEnv(CONNECT_FOUR, Math.min(games, MAX_EVALUATION_ROWS)), opponent)
    return new Evaluator(vector, played.network, engine)
  })
  const rows: string[][] = []
  for (const nodes of [1, PEERS]) {
    // Schedules count the steps of all peers.
    const flags = { 'set.horizonSteps': String(nodes * steps) }
    const cell = { algo: 'ppo', env: CONNECT_FOUR, nodes, seed, flags, steps, evalEvery: steps, threshold: null, whole: true } as const
    const cpuSeconds = cpuClock()
    let replica: ActingReplica
    const result = await runCell(cell, CONNECT_FOUR, ([first]) => {
      replica = replicaOf(first!)
    })
    const run = [nodes, result.steps, cpuSeconds()].map((value) => String(Math.round(value)))
    for (const deterministic of [false, true]) {
      const outcomes = evaluators.map((evaluator) => evaluator.evaluate(replica, { episodes: games, deterministic, seed: 1 }).games!)
      rows.push([...run, actionsName(deterministic), ...outcomes.map(shares)])
    }
  }
  printTable(['simulated peers', 'steps of each', 'CPU seconds of all', ...COLUMNS], rows)
}

async function kuhn(plan: Plan): Promise<void> {
  const rows: string[][] = []
  let worst = 0
  for (let seed = plan.seed; seed < plan.seed + plan.seeds; seed++) {
    const { peer, steps, cpuSeconds } = await trained(KUHN, seed, plan)
    const found = [(await peer.evaluate({ of: 'best' })).exploitability!, (await peer.evaluate({ of: 'self' })).exploitability!]
    worst = Math.max(worst, ...found)
    rows.push([String(seed), String(steps), cpuSeconds.toFixed(0), ...found.map((value) => value.toFixed(3))])
  }
  printTable([`${KUHN}, seed`, 'steps', 'CPU seconds', 'exploitability of the best checkpoint', 'of the last'], rows)
  judge(worst < EXPLOITABILITY_GOAL, `the highest exploitability is ${worst.toFixed(3)}; the goal is below ${EXPLOITABILITY_GOAL}`)
}

/** A real peer in this process, once it has stopped. */
async function trained(env: string, seed: number, { folder, stepsOf }: Plan): Promise<{ peer: Peer; steps: number; cpuSeconds: number }> {
  const horizonSteps = stepsOf(env)
  const cpuSeconds = cpuClock()
  const dataDir = join(folder, `${env}-${seed}`)
  const peer = createPeer({ env, seed, dataDir, until: `steps=${horizonSteps}`, set: { horizonSteps }, noHttp: true })
  const stopped = peer.once('stopped')
  const limit = setInterval(() => cpuSeconds() >= CPU_SECONDS && peer.stop(), 1_000)
  try {
    await peer.start()
    await peer.finished
  } finally {
    clearInterval(limit)
  }
  return { peer, steps: (await stopped).steps, cpuSeconds: cpuSeconds() }
}

/** CPU seconds of all threads from now on. */
function cpuClock(): () => number {
  const before = process.cpuUsage()
  return () => {
    const { user, system } = process.cpuUsage(before)
    return (user + system) / 1e6
  }
}

function actionsName(deterministic: boolean): string {
  return deterministic ? 'greedy' : 'sampled'
}

function shares({ wins, draws, losses }: Outcomes): string {
  return [wins, draws, losses].map((count) => ((100 * count) / (wins + draws + losses)).toFixed(1)).join(' / ')
}

function judge(isMet: boolean, sentence: string): void {
  console.log(`${isMet ? 'met' : 'MISSED'}: ${sentence}`)
  if (!isMet) process.exitCode = 1
}
