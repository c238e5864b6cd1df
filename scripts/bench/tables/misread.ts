/** Tasks whose two-dimensional observation is not a table with a row for each thing. */
import { CONTROL } from '../small/control.ts'
import { argmax, changed, discrete, episodic, normal, type Random, type SmallTask, times } from '../small/task.ts'
import { chance } from '../tasks/chance.ts'
import { table, USUAL } from './tasks.ts'

/** Values in units from 0.01 to 100, each around its own level. The largest of those at `signals`, in its own units, names the action. */
function units(rows: number, columns: number, signals: readonly number[], unitOf: (at: number) => number): SmallTask {
  return {
    ...{ ...USUAL, thousands: 40, reference: USUAL.maxEpisodeSteps },
    make: episodic(table(rows, columns), discrete(signals.length), (random) => {
      let values: number[] = []
      return {
        look() {
          values = times(rows * columns, () => normal(random))
          return values.map((value, at) => (value + 3) * 10 ** ((unitOf(at) % 5) - 2))
        },
        act: (action) => Number(action === argmax(signals.map((at) => values[at]!))),
      }
    }),
  }
}

let sacks = 0

/** Without `once`, every episode has new items. An item that is gone or does not fit ends the episode. */
function sack(once?: Random): ReturnType<SmallTask['make']> {
  const draw = (random: Random) => times(183, (at) => (at >= 122 ? 1 : Math.ceil(99 * random())))
  const items = once && draw(once)
  return episodic(table(3, 61), discrete(60), (random) => {
    const values = (items ?? draw(random)).with(60, 200).with(121, 0).with(182, 0)
    let isOver = false
    return {
      look: () => values,
      act(i) {
        values[121]! += values[i]!
        isOver = values[122 + i] === 0 || values[121]! > 200
        values[122 + i] = 0
        return isOver ? 0 : values[61 + i]!
      },
      isOver: () => isOver,
    }
  })()
}

function reshaped(task: SmallTask, rows: number, columns: number): SmallTask {
  return { ...task, make: () => changed(task.make(), { observationSpace: table(rows, columns) }) }
}

export const MISREAD: Readonly<Record<string, SmallTask>> = {
  /** A column for each of eight things, and a row for each of twelve features. */
  Columns: units(
    12,
    8,
    times(8, (at) => at),
    (at) => Math.floor(at / 8),
  ),
  /** A vector with as many rows as actions, by chance. */
  Chance: units(6, 4, [0, 3, 9, 10, 17, 22], (at) => at),
  /** 60 items in the columns: weight, worth, and whether it is left. Each instance draws its own once, and the last column has the load. */
  Sack: {
    ...{ ...USUAL, thousands: 30, make: () => sack(chance(++sacks)), makeEvaluated: () => sack() },
    reference: (seen) => argmax(times(60, (i) => (seen[i]! + seen[121]! > 200 ? 0 : (seen[122 + i]! * seen[61 + i]!) / seen[i]!))),
  },
  Folded: units(8, 7, [1, 20, 45], () => 2),
  FoldedArm: reshaped(CONTROL.Arm!, 8, 2),
}
