/**
 * `npm run bench -- NAME [FLAGS]` runs NAME.ts of this folder, which exports a `study` for the runner (runner/study.ts), or a `main(args)` if it has
 * no seeds and sides to compare. `--help` prints the comment at its head. Exits with code 2 for a wrong name or flag, and with 1 if a run fails.
 */

import { readdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { drawPicture } from '../../src/observe/comparison/picture.ts'
import { headOf, misuse, refuse } from '../usage.ts'
import { endIdleChildren, measureInChild } from './runner/child.ts'
import { planStudy } from './runner/plan.ts'
import { plot, report } from './runner/report.ts'
import { runPlan } from './runner/run.ts'
import type { Study } from './runner/study.ts'

const folder = import.meta.dirname
const names = readdirSync(folder).flatMap((file) => (file.endsWith('.ts') && file !== 'main.ts' ? basename(file, '.ts') : []))
const [name, ...args] = process.argv.slice(2)

if (name === undefined || !names.includes(name)) {
  refuse(`${name === undefined ? 'Which benchmark?' : `There is no benchmark ${name}.`} Choose one of: ${names.sort().join(', ')}.`)
} else {
  await bench(name).catch((error) => {
    const sentence = misuse(error, `npm run bench -- ${name}`)
    if (sentence === null) throw error
    refuse(sentence)
  })
}

async function bench(name: string): Promise<void> {
  const url = import.meta.resolve(`./${name}.ts`)
  const { study, main } = (await import(url)) as { study?: Study; main(args: string[]): Promise<void> }
  if (args.includes('--help')) return console.log([headOf(join(folder, `${name}.ts`)), ...(study ? helpOf(study) : [])].join('\n\n'))
  if (study === undefined) return main(args)
  const plan = planStudy(study, args)
  const rows = await runPlan(name, plan, (run, side) => measureInChild(url, run, study.isLight && side), console.log).finally(
    endIdleChildren,
  )
  console.log(`\n${report(study, rows)}`)
  const overall = study.overall?.(rows)
  if (overall !== undefined) console.log(`\n${overall.text}`)
  const command = ['npm run bench --', name, ...args].join(' ')
  if (plan.svg !== undefined)
    writeFileSync(plan.svg, overall?.picture ? drawPicture({ ...overall.picture, command }) : (overall?.svg ?? plot(name, command, rows)))
}

function helpOf({ setup, tasks = {}, defaultTasks, sides = {}, defaultSides, peers = [], seeds }: Study): string[] {
  const list = (all: object, usual?: readonly string[]) => `${Object.keys(all)}${usual === undefined ? '' : ` (default: ${usual})`}`
  const parts = { tasks: list(tasks, defaultTasks), sides: list(sides, defaultSides), peers: peers.join() }
  const lines = Object.entries({ ...parts, seeds: `${seeds.count}, from ${seeds.first}`, setup: JSON.stringify(setup) })
  return [lines.flatMap(([part, text]) => (text === '' ? [] : `  ${part}: ${text}`)).join('\n'), headOf(join(folder, 'runner/plan.ts'))]
}
