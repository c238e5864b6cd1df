/** The time with which a launched peer begins the lines of its log, as in "2026-09-24 14:03:27 UTC: ". */

/** Captures the day and the time. The seconds may be left out. */
const LOG_TIME = /^(\d{4}-\d\d-\d\d) (\d\d:\d\d(?::\d\d)?) UTC: /

export function logTime(unixSeconds: number): string {
  return `${new Date(unixSeconds * 1_000).toISOString().slice(0, 19).replace('T', ' ')} UTC: `
}

/** The line's time in Unix seconds, or null if it has none. */
export function timeOfLine(line: string): number | null {
  const [, day, time] = LOG_TIME.exec(line) ?? []
  return Date.parse(`${day}T${time}Z`) / 1_000 || null
}

export function withoutTimes(text: string): string {
  return text.replace(new RegExp(LOG_TIME, 'gm'), '')
}
