/**
 * A sparkline draws the curve of a whole run in a few characters and in constant memory. When the line is full, every second point is
 * dropped, and later points are taken half as often.
 */
import { Curves } from '../dashboard/history.ts'

const LEVELS = '▁▂▃▄▅▆▇█'

/** The constructor's limit on the number of points is also the line's largest width in characters. */
export class Sparkline extends Curves<number> {
  /**
   * Draws the curve, scaled from its lowest to its highest value. A flat curve is drawn at middle height, and no values give an empty
   * string.
   */
  override toString(): string {
    return sparkline(this.points)
  }
}

export function sparkline(values: readonly number[]): string {
  const low = Math.min(...values)
  const span = Math.max(...values) - low
  return values.map((value) => LEVELS[span > 0 ? Math.min(7, Math.floor(((value - low) / span) * 8)) : 3]).join('')
}
