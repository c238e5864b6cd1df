/**
 * `npm run chaos -- --case 20 | --all | --list [--seed S] [--soak 10m]`: runs cases of the fault bench against real daemons, one after the other.
 * One JSON line per case on stdout, a table at the end on stderr. `--case` may come more than once, or name several: 4,33. `--soak` is how long
 * the long cases (28, 32) take: 90s, 10m or 12h. `--reboots` is case 34 (an even seed does without multicast) and `--early-founder` case 35;
 * `--times 5` is the number of repetitions in cases 34 to 42: reboots, tries, inputs, kills, joins or seeds.
 * Exit code 1 when a case failed: a check that did not hold, or a fault that was never injected;
 * also when it was inconclusive, because the processor's speed changed meanwhile: run it again on a steadier machine.
 */
import { parseArgs } from 'node:util'
import { headOf, Misuse, misuse, refuse } from '../usage.ts'
import { BUDGETS } from './budgets.ts'
import type { Case, CaseResult } from './case.ts'
import { CHURN } from './churn.ts'
import { COLLUDERS } from './colluders.ts'
import { EARLY_FOUNDER } from './early-founder.ts'
import { FUZZ } from './fuzz.ts'
import { HOSTILE } from './hostile.ts'
import { INSIDES } from './insides.ts'
import { JOIN_FAULTS } from './join-faults.ts'
import { KILLS } from './kill.ts'
import { Lab } from './lab.ts'
import { LINES } from './lines.ts'
import { LIVES } from './lives.ts'
import { duration, LONG } from './long.ts'
import { Machines } from './network.ts'
import { PROCESSES } from './processes.ts'
import { REBOOTS } from './reboots.ts'
import { RENDEZVOUS } from './rendezvous.ts'

const CASES = [
  HOSTILE,
  COLLUDERS,
  PROCESSES,
  INSIDES,
  LINES,
  LONG,
  REBOOTS,
  EARLY_FOUNDER,
  FUZZ,
  KILLS,
  JOIN_FAULTS,
  RENDEZVOUS,
  LIVES,
  CHURN,
  BUDGETS,
]
  .flat()
  .sort((a, b) => a.number - b.number)

try {
  await main(process.argv.slice(2))
} catch (error) {
  const sentence = misuse(error, 'npm run chaos --')
  if (sentence === null) throw error
  refuse(sentence)
}

async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      case: { type: 'string', multiple: true, default: [] },
      all: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
      seed: { type: 'string', default: '1' },
      soak: { type: 'string' },
      reboots: { type: 'boolean', default: false },
      'early-founder': { type: 'boolean', default: false },
      times: { type: 'string' },
    },
  })
  if (values.help) return console.log(headOf(import.meta.filename))
  if (values.list) return list()
  if (values.soak !== undefined) duration.seconds = secondsOf(values.soak)
  const seed = Number(values.seed)
  if (!Number.isSafeInteger(seed)) throw new Misuse(`--seed ${values.seed} is no whole number`)
  const times = values.times === undefined ? null : Number(values.times)
  if (times !== null && !(Number.isSafeInteger(times) && times > 0)) throw new Misuse(`--times ${values.times} is no whole number above 0`)
  const named = [...(values.reboots ? [REBOOTS] : []), ...(values['early-founder'] ? [EARLY_FOUNDER] : [])]
  const chosen = values.all ? CASES : [...named, ...values.case.flatMap((numbers) => numbers.split(',').flatMap(casesOf))]
  if (chosen.length === 0) throw new Misuse('Which case? Choose with --case, or all with --all; --list shows them')
  const results: CaseResult[] = []
  for (const each of chosen) {
    const result = await runCase(each, seed, times)
    results.push(result)
    console.log(JSON.stringify(result))
  }
  for (const { case: number, title, passed, checks, injected, seconds } of results) {
    const verdict = passed ? 'pass' : checks.every(({ ok, inconclusive }) => ok || inconclusive) ? 'inconclusive' : 'FAIL'
    console.error(
      `${String(number).padStart(2)}  ${verdict.padEnd(12)}  ${String(injected).padStart(6)} injected  ${String(seconds).padStart(4)} s  ${title}`,
    )
  }
  process.exit(results.every(({ passed }) => passed) ? 0 : 1)
}

function list(): void {
  for (const { number, title } of CASES) console.log(`${String(number).padStart(2)}  ${title}`)
}

function casesOf(text: string): readonly Case[] {
  const cases = CASES.filter(({ number }) => String(number) === text.trim())
  if (cases.length === 0) throw new Misuse(`There is no case ${text}; --list shows them`)
  return cases
}

function secondsOf(text: string): number {
  const [, amount, unit] = /^(\d+)([smh])$/.exec(text) ?? []
  if (amount === undefined) throw new Misuse(`--soak ${text} is no length of time such as 90s, 10m or 12h`)
  return Number(amount) * { s: 1, m: 60, h: 3_600 }[unit as 's' | 'm' | 'h']
}

async function runCase({ number, title, needsRoot = false, run }: Case, seed: number, times: number | null): Promise<CaseResult> {
  const lab = new Lab(seed, times)
  const began = performance.now()
  try {
    if (needsRoot && !Machines.areThere()) lab.check('network namespaces (root on Linux)', false, 'not available here')
    else await run(lab)
  } catch (error) {
    lab.check('the case ran to its end', false, error instanceof Error ? error.message.split('\n').slice(0, 12) : String(error))
  } finally {
    await lab.close()
  }
  lab.check('I5: the fault happened', lab.injected > 0, lab.injected)
  const seconds = Math.round((performance.now() - began) / 1_000)
  return { case: number, title, passed: lab.checks.every(({ ok }) => ok), injected: lab.injected, checks: lab.checks, seconds }
}
