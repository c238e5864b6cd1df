/** Times two calls in turns, as calls.py does. */

export interface Row {
  readonly name: string
  /** The seconds of Grapevine's call, and of its plain peer. */
  readonly ours: number
  readonly theirs: number
  readonly peer: string
  readonly note: string
}

/** A short call is repeated for this long in each turn. */
const TURN_MS = 100
const TURNS = 3
/** A pair of calls that takes longer gets one turn. */
const LONG_SECONDS = 2

/** A call that returns a number has measured a return. */
export type Call = () => unknown

async function timed(call: Call): Promise<{ readonly seconds: number; readonly result: unknown }> {
  const beganMs = performance.now()
  for (let count = 1; ; count++) {
    const called = call()
    const result = called instanceof Promise ? await called : called
    const ms = performance.now() - beganMs
    if (ms >= TURN_MS) return { seconds: ms / 1_000 / count, result }
  }
}

/** `theirs` may be the seconds that another program has measured. */
export async function rowOf(name: string, ours: Call, peer: string, theirs: Call | number): Promise<Row> {
  const turn = async () =>
    [await timed(ours), typeof theirs === 'number' ? { seconds: theirs, result: null } : await timed(theirs)] as const
  const turns = [await turn()]
  const [own, other] = turns[0]!
  while (turns.length < TURNS && own.seconds + other.seconds < LONG_SECONDS) turns.push(await turn())
  const least = (side: 0 | 1) => Math.min(...turns.map((pair) => pair[side].seconds))
  const returns = [own, other].flatMap(({ result }) => (typeof result === 'number' ? result.toPrecision(3) : []))
  return { name, ours: least(0), theirs: least(1), peer, note: returns.length === 0 ? '' : `returns ${returns.join(', ')}` }
}
