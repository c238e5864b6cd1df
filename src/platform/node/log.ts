/**
 * The Log port over pino. It writes either one short text line per message, or pino's JSON with an ISO timestamp. The caller may redirect
 * the lines from stderr, so that a terminal can keep its live status line below them.
 */

import { pino } from 'pino'
import type { Log } from '../../ports/log.ts'
import { withVisibleControls } from '../../util/control-characters.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

export interface LogOptions {
  /** The least important level that is shown. */
  readonly level: LogLevel
  /** True for pino's JSON, false for human-readable text. */
  readonly json: boolean
  /** Receives each line, including its newline. The default writes to stderr. */
  readonly write?: (line: string) => void
}

export function systemLog(options: LogOptions): Log {
  const out = options.write ?? ((line: string) => process.stderr.write(withVisibleControls(line)))
  const write = options.json ? out : (line: string) => out(textLine(line))
  const logger = pino(
    {
      level: options.level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write },
  )
  return {
    debug: (message, fields) => logger.debug(fields ?? {}, message),
    info: (message, fields) => logger.info(fields ?? {}, message),
    warn: (message, fields) => logger.warn(fields ?? {}, message),
    error: (message, fields) => logger.error(fields ?? {}, message),
  }
}

/** Formats a pino record as `warning: message (key value, key value)`. The level `info` gets no label. */
function textLine(json: string): string {
  const { level, time: _, msg, ...fields } = JSON.parse(json) as { level: string; time: string; msg: string } & Record<string, unknown>
  const label = level === 'warn' ? 'warning: ' : level === 'info' ? '' : `${level}: `
  const details = Object.entries(fields).map(([key, value]) => `${key} ${typeof value === 'string' ? value : JSON.stringify(value)}`)
  return `${singleLine(label + msg + (details.length > 0 ? ` (${details.join(', ')})` : ''))}\n`
}

/**
 * Replaces control characters with spaces. Such characters can come from other peers, and on a terminal could move the cursor or forge
 * lines.
 */
function singleLine(text: string): string {
  return text.replace(/\p{Cc}+/gu, ' ')
}
