/** Browser substitute for the flags that created a run. A tab creates no run and prints no command, and the parsers of flags weigh 25 kB. */
import type { Flags } from '../../../util/shell/command.ts'

export function givenFlags(): Flags {
  return {}
}

export function manifestFlags(): Flags {
  return {}
}
