/** Finds out whether a custom environment's source reads the date, in Python and in TypeScript. The source is only searched as text. */
import { searchedText } from './variables.ts'

/** A call that gives the present date. One that is at once formatted with the time of day serves a log or a file's name, and is left out. */
const DATE =
  /(?:\.(?:today|utcnow|localtime|gmtime)\(\)|\b(?:datetime|Timestamp)\.now\([^()]*\)|\bnew Date\(\))(?!\.(?:isoformat|toISOString\(\)(?!\.s)|toLocale|strftime\([^)]*%[HMSTX]))/

/** The clock, when it is divided into periods such as days. Differences of the clock are durations, and do not count. */
const PERIOD = /(?:\btime\.time\(\)|\bDate\.now\(\))\)?\s*[/%]/

export function readsDate(paths: readonly string[]): boolean {
  return paths.map(searchedText).some((source) => DATE.test(source) || PERIOD.test(source))
}
