/**
 * A scenario says which faults happen in a simulation, and when. It is a YAML list of steps in time order:
 *
 *   - { at: 5s, do: partition, peers: 0-3, for: 10s }   # cuts these peers off from all others
 *   - { at: 20s, do: crash, peers: [1, 4-5], for: 3s }
 *   - { at: 75%, do: loss, probability: 0.2 }           # affects all peers, for the last quarter of the run
 *
 * All errors are reported at once (code `scenario`, fault local). Each names its line in the file or, for a list given in code, its step.
 */
import { isAlias, isMap, isSeq, LineCounter, type Node, parseDocument } from 'yaml'
import * as z from 'zod'
import { field, oneOf, type Read, shown } from '../settings/values.ts'
import { GrapevineError } from '../util/errors.ts'
import { nearest } from '../util/nearest.ts'
import { MAX_SCENARIO_STEPS } from './limits.ts'
import { readBandwidth, readDuration, readLatency, readProbability, readSignedDuration, readSpan, readTimes } from './units.ts'

/** `at` counts from the start of training. Without `for`, a fault lasts until the end, or until another step undoes it. */
export type ScenarioStep = z.output<ReturnType<typeof stepSchema>>

/** Whether any of the steps' times is a percentage of the run. */
export function hasShares(steps: readonly ScenarioStep[]): boolean {
  return steps.some((step) => typeof step.at === 'object' || ('for' in step && typeof step.for === 'object'))
}

export function stepSchema(nodes: number) {
  const at = required(readSpan)
  const lasting = field(readSpan)
  const peers = required((value) => readPeers(value, nodes))
  const optionalPeers = field((value) => readPeers(value, nodes))
  const probability = required(readProbability)
  const ofPeers = { at, peers, for: lasting }
  const ofLinks = { at, peers: optionalPeers, for: lasting }
  return z.discriminatedUnion('do', [
    z.strictObject({
      do: z.literal('partition'),
      ...ofPeers,
      direction: field((value) => oneOf('direction', value, ['both', 'in', 'out'])),
    }),
    z.strictObject({ do: z.literal('flap'), ...ofPeers, every: required((value) => readDuration(value)) }),
    z.strictObject({ do: z.literal('half-open'), ...ofPeers }),
    z.strictObject({ do: z.literal('heal'), at }),
    z.strictObject({ do: z.literal('crash'), ...ofPeers }),
    z.strictObject({ do: z.literal('restart'), at, peers }),
    z.strictObject({ do: z.literal('checkpoint'), at, peers }),
    z.strictObject({ do: z.literal('resume'), at, peers }),
    z.strictObject({ do: z.literal('pause'), ...ofPeers, for: required(readSpan) }),
    z.strictObject({ do: z.literal('freeze'), ...ofPeers, for: required(readSpan) }),
    z.strictObject({ do: z.literal('hold'), ...ofPeers, for: required(readSpan) }),
    z.strictObject({ do: z.literal('slow'), ...ofPeers, times: required(readTimes) }),
    z.strictObject({ do: z.literal('latency'), ...ofLinks, latency: required(readLatency) }),
    z.strictObject({ do: z.literal('bandwidth'), ...ofLinks, rate: required(readBandwidth) }),
    z.strictObject({ do: z.literal('loss'), ...ofLinks, probability }),
    z.strictObject({ do: z.literal('duplicate'), ...ofLinks, probability }),
    z.strictObject({ do: z.literal('reorder'), ...ofLinks, probability, late: required((value) => readDuration(value)) }),
    z.strictObject({ do: z.literal('skew'), at, peers, by: required(readSignedDuration) }),
  ])
}

type StepSchema = ReturnType<typeof stepSchema>

/**
 * Parses a scenario. `name` is the file's name for messages, or null if the text was generated from a list given in code. Throws one
 * GrapevineError `scenario` for all errors, which `data.faults` lists.
 */
export function readScenario(text: string, name: string | null, nodes: number): readonly ScenarioStep[] {
  const lines = new LineCounter()
  const document = parseDocument(text, { lineCounter: lines, merge: true })
  const faults: { readonly line: number; readonly message: string }[] = []
  const add: AddFault = (offset, message) => faults.push({ line: lines.linePos(offset ?? 0).line, message })
  // Report only the first syntax error, because it usually causes the others.
  const [broken] = document.errors
  const tab = text.search(/^ *\t/m)
  if (broken !== undefined && tab >= 0) add(tab, 'A tab indents this line, and YAML takes spaces only.')
  else if (broken !== undefined) add(broken.pos[0], `${broken.message.split('\n')[0]!.replace(/ at line .*$/, '')}.`)
  const steps: ScenarioStep[] = []
  const list = document.contents
  if (faults.length === 0 && !isSeq<Node>(list)) add(0, 'A scenario is a list of steps, such as - { at: 5s, do: crash, peers: 1 }.')
  if (faults.length === 0 && isSeq<Node>(list)) {
    if (list.items.length > MAX_SCENARIO_STEPS) add(0, `It has ${list.items.length} steps; at most ${MAX_SCENARIO_STEPS} are run.`)
    const schema = stepSchema(nodes)
    // A time cannot be compared with a percentage of the run, so the order is checked separately for each kind.
    const latest = { ms: 0, percent: 0 }
    for (const item of list.items.slice(0, MAX_SCENARIO_STEPS)) {
      // The document is needed to resolve YAML anchors.
      const value: unknown = isMap(item) || isAlias(item) ? item.toJS(document) : null
      const step = readStep(item, value, schema, add)
      const given: unknown = Object(value).at
      const at = readSpan(given)
      if ('value' in at) {
        const [kind, amount] = typeof at.value === 'number' ? (['ms', at.value] as const) : (['percent', at.value.percent] as const)
        if (amount < latest[kind]) add(offsetOf(item, 'at'), `The times go back: this step is at ${shown(given)}, after a later one.`)
        latest[kind] = Math.max(latest[kind], amount)
      }
      if (step !== null) steps.push(step)
    }
  }
  if (faults.length === 0) return steps
  const starts = isSeq<Node>(list) ? list.items.map(({ range }) => lines.linePos(range?.[0] ?? 0).line) : []
  const place = (line: number) =>
    name === null ? `scenario, step ${starts.findLastIndex((start) => start <= line) + 1}` : `${name}, line ${line}`
  const message = faults.map(({ line, message }) => `${place(line)}: ${message}`).join('\n')
  throw new GrapevineError('scenario', 'local', message, { faults })
}

type AddFault = (offset: number | undefined, message: string) => void

function readStep(item: Node, value: unknown, schema: StepSchema, add: AddFault): ScenarioStep | null {
  if (value === null || typeof value !== 'object' || Array.isArray(value)) {
    add(item.range?.[0], 'A step is a map with at, do and what belongs to it.')
    return null
  }
  const read = schema.safeParse(value)
  if (read.success) return read.data
  for (const issue of read.error.issues) {
    const [key = ''] = issue.path.map(String)
    if (issue.code === 'unrecognized_keys') {
      for (const unknown of issue.keys) add(offsetOf(item, unknown), `"${unknown}" is no part of this step.`)
    } else if (key === 'do') add(offsetOf(item, 'do') ?? item.range?.[0], unknownKind(Object(value).do))
    else add(offsetOf(item, key) ?? item.range?.[0], `"${key}" ${issue.message}.`)
  }
  return null
}

function unknownKind(given: unknown): string {
  const kinds = stepSchema(1).options.map((option) => option.shape.do.value)
  const [close] = typeof given === 'string' ? nearest(given, kinds, 1) : []
  const hint = close === undefined ? `there are ${kinds.join(', ')}` : `did you mean ${close}`
  return given === undefined
    ? `"do" is missing: ${hint}.`
    : `${shown(given)} is no fault known here; ${hint}${close === undefined ? '.' : '?'}`
}

function offsetOf(item: Node, key: string): number | undefined {
  if (!isMap<Node, Node>(item)) return undefined
  const pair = item.items.find((candidate) => String(candidate.key) === key)
  return pair?.key.range?.[0]
}

/** Like `field`, but the value is required. */
function required<T>(read: (value: unknown) => Read<T>) {
  return z.unknown().transform((value, context) => {
    const result: Read<T> = value === undefined ? { fault: 'is missing' } : read(value)
    if ('value' in result) return result.value
    context.addIssue({ code: 'custom', message: result.fault })
    return z.NEVER
  })
}

/** Parses `3`, `0-31`, or a list of these, into sorted peer indices without duplicates. */
function readPeers(value: unknown, nodes: number): Read<readonly number[]> {
  const parts = Array.isArray(value) ? value : [value]
  const peers = new Set<number>()
  for (const part of parts) {
    const [, from = '', to = from] = /^(\d{1,6})(?:-(\d{1,6}))?$/.exec(String(part)) ?? []
    if (from === '' || Number(to) < Number(from)) return { fault: `must name peers, such as 3, 0-31 or [1, 4-5], not ${shown(value)}` }
    if (Number(to) >= nodes) return { fault: `names peer ${to}, and there are 0 to ${nodes - 1}` }
    for (let peer = Number(from); peer <= Number(to); peer++) peers.add(peer)
  }
  return peers.size === 0 ? { fault: 'names no peer' } : { value: [...peers].sort((a, b) => a - b) }
}
