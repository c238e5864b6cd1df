/** `grapevine eval` with several policies, rules or situations: reads them from the command line, and prints their table. */
import { isRule, ruleName } from '../../envs/identity/rule.ts'
import { loadRule } from '../../envs/loading/own-rule.ts'
import { withText } from '../../observe/evaluation-text.ts'
import { type Entrant, evaluatePlayers, type Situation, type Tournament } from '../../saved/evaluate-players.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import type { SavedPolicy } from '../../saved/saved-policy.ts'
import type { Output } from '../../session/io.ts'
import { hinted, warningsTo } from '../../session/results/hints.ts'
import { withProgress } from '../../session/results/progress.ts'
import { ENVIRONMENT_PREFIX, earlyAssignments, typedOptions } from '../../settings/assignments.ts'
import { combinations } from '../../sim/compare/grid.ts'
import { usageError } from '../../util/errors.ts'

export interface Asked extends Omit<Tournament, 'warn' | 'progress'> {
  /** Paths of policies and rules. The first is the baseline. */
  readonly players: readonly string[]
  /** The players' names, if they are not their paths. */
  readonly names?: readonly string[] | undefined
  readonly vary: readonly string[]
  readonly choice: EnvironmentChoice
  readonly json?: boolean | undefined
  load(path: string): Promise<SavedPolicy>
}

/** One value of a list: text in quotes or brackets may hold commas. */
const VALUE = /(?:"(?:\\.|[^"\\])*"|'[^']*'|[[({](?:[^[\](){}]|[[({][^[\](){}]*[\])}])*[\])}]|[^,])+/g

export async function printPlayers(
  { players, names, vary, choice, load, json, ...how }: Asked,
  { out, err }: Record<'out' | 'err', Output>,
): Promise<void> {
  const situations = situationsOf(vary, choice)
  const entrants: Entrant[] = []
  for (const [i, path] of players.entries()) {
    if (isRule(path)) entrants.push({ name: names?.[i] ?? ruleName(path), rule: await loadRule(path) })
    else {
      const policy = await load(path)
      entrants.push({ name: names?.[i] ?? path, policy, isStored: policy.isOfFolder ?? policy.checkpoint !== null })
    }
  }
  const notes: string[] = []
  const warn = (message: string): void => {
    notes.push(message)
    warningsTo(err)(message)
  }
  const table = await withProgress(err, (progress) => hinted(() => evaluatePlayers(entrants, situations, { ...how, progress, warn }))).then(
    withText,
  )
  out.write(`${json ? JSON.stringify({ ...table, notes }) : table.text}\n`)
}

/** Every combination of the values of `--vary`. */
function situationsOf(vary: readonly string[], choice: EnvironmentChoice): Situation[] {
  const lists = vary.map((text) => {
    const [, name, values] = /^([^=]+)=(.+)$/s.exec(text) ?? []
    if (name?.startsWith(ENVIRONMENT_PREFIX)) return [name, [...new Set(values!.match(VALUE)?.map((value) => value.trim()))]] as const
    throw usageError(`--vary must be env.OPTION=VALUE,VALUE, not "${text}".`)
  })
  const twice = lists.find(([name], i) => lists.findIndex(([other]) => other === name) < i)
  if (twice !== undefined) throw usageError(`--vary names ${twice[0]} twice; list all its values in one.`)
  return combinations(lists).map((flags) => {
    const options = typedOptions(earlyAssignments([Object.entries(flags).map((pair) => pair.join('='))]))
    const shown = Object.entries(flags).map(([name, text]) => [name.slice(ENVIRONMENT_PREFIX.length), parsed(text)])
    return { shown: Object.fromEntries(shown), choice: { ...choice, options: { ...choice.options, ...options } } }
  })
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
