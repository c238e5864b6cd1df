/**
 * The notes folder, which GRAPEVINE_NOTES names. An environment's processes and threads write their tracebacks there (in Python, caller.py
 * does that). A peer that was launched with `--hosts` keeps the folder in its data folder. That peer also records there how it ended, which
 * its host reports to the launching peer. Failures to read or write notes are ignored.
 */
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { threadId } from 'node:worker_threads'
import type { Raised } from '../../ports/hosts.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { GrapevineError } from '../../util/errors.ts'

export const NOTES_VARIABLE = 'GRAPEVINE_NOTES'

/** The number of distinct exceptions that are kept. If an environment's messages all differ, they most likely have one cause. */
export const MAX_EXCEPTIONS = 20

/**
 * The longest traceback that is kept, in characters: about 25 frames, whereas a runaway recursion has 1,000. The innermost frames are kept.
 */
const MAX_TRACEBACK_CHARACTERS = 4_096

const OUTCOME = 'outcome.json'
const LAST_FAULT = 'last-fault.json'
const ATTRIBUTES = 'attributes.json'

export interface Outcome {
  /** The reason in the peer's `stopped` event, or null if there was no such event. */
  readonly reason: string | null
  /** The code of the error that ended the peer, if one did. */
  readonly code?: string
  readonly summary?: RunSummary | undefined
  readonly exceptions: readonly Raised[]
}

type Frame = readonly [file: string, line: number, name: string]

/** A recorded exception. `reason` is the text by which the peer's error message is matched to it. */
type Note = { readonly reason: string } & (
  | { readonly stack: string }
  | { readonly chain: readonly { readonly frames: readonly Frame[]; readonly text: string }[] }
)

export function notesIn(dataDir: string): string {
  return join(dataDir, 'notes')
}

export function readOutcome(dataDir: string): Outcome {
  return read<Outcome>(join(notesIn(dataDir), OUTCOME)) ?? { reason: null, exceptions: [] }
}

export function writeOutcome(dataDir: string, outcome: Outcome): void {
  write(notesIn(dataDir), OUTCOME, outcome)
}

/** Records the names that a callback may set or call in the environment. */
export function noteAttributes(folder: string, names: readonly string[]): void {
  write(folder, ATTRIBUTES, names)
}

/**
 * The names that a callback may set or call in the environment. Returns null if the environment could not list its names, and undefined if
 * it recorded nothing, which means that it does not support `setAttr`.
 */
export function notedAttributes(folder: string): readonly string[] | null | undefined {
  return existsSync(join(folder, ATTRIBUTES)) ? read(join(folder, ATTRIBUTES)) : undefined
}

/**
 * An error that an environment module threw. If the error was thrown in the user's program, `thrownId` is the id under which that program
 * keeps the original error object.
 */
type Thrown = Pick<Error, 'name' | 'message' | 'stack'> & { readonly thrownId?: number }

/**
 * What an environment module threw in its latest fault. Returns null if that fault was not an exception of the module's own, and undefined
 * if no module has had a fault.
 */
export function lastThrown(folder: string): Thrown | null | undefined {
  return read<{ readonly thrown: Thrown | null }>(join(folder, LAST_FAULT))?.thrown
}

const noted = new Set<string>()

/**
 * Records the stack of an error that a module threw. Beyond MAX_EXCEPTIONS, each error overwrites the previous error, because a run ends
 * with its last error.
 */
export function noteStack(error: unknown): void {
  const folder = process.env[NOTES_VARIABLE]
  if (folder === undefined) return
  const isOwn = error instanceof Error && !(error instanceof GrapevineError)
  const { name, message, stack, thrownId } = Object(error) as Thrown
  write(folder, LAST_FAULT, { thrown: isOwn ? { name, message, stack, thrownId } : null })
  if (!isOwn || noted.has(message)) return
  write(folder, `stack-${threadId}-${noted.size}`, { reason: error.message.replace(/\.$/, ''), stack: String(error.stack) })
  if (noted.size < MAX_EXCEPTIONS) noted.add(error.message)
}

/** The traceback of the exception that `message` mentions, or null if none was recorded. */
export function tracebackFor(folder: string, message: string): string | null {
  const names = (attempt(() => readdirSync(folder)) ?? []).filter((name) => /^(failure|stack)-/.test(name))
  const notes = names.flatMap((name) => read<Note>(join(folder, name)) ?? []).filter(({ reason }) => reason && message.includes(reason))
  const [note] = notes.sort((a, b) => b.reason.length - a.reason.length)
  if (note === undefined) return null
  if ('stack' in note) return note.stack.slice(0, MAX_TRACEBACK_CHARACTERS)
  const parts = note.chain.map(({ frames, text }) => `Traceback (most recent call last):\n${frames.map(frameText).join('')}${text}`)
  return parts.join('\nThat led to:\n\n').trimEnd().slice(-MAX_TRACEBACK_CHARACTERS)
}

function frameText([file, line, name]: Frame): string {
  const source = attempt(() => readFileSync(file, 'utf8').split('\n')[line - 1]?.trim())
  return `  File "${file}", line ${line}, in ${name}\n${source ? `    ${source}\n` : ''}`
}

function read<T>(path: string): T | null {
  return attempt(() => JSON.parse(readFileSync(path, 'utf8')))
}

/** Only the owner may read a note, because a traceback may quote a private argument. */
function write(folder: string, name: string, value: object): void {
  const draft = join(folder, `draft-${process.pid}-${threadId}`)
  attempt(() => {
    writeFileSync(draft, JSON.stringify(value), { mode: 0o600 })
    renameSync(draft, join(folder, name))
  })
}

function attempt<T>(work: () => T): T | null {
  try {
    return work()
  } catch {
    return null
  }
}
