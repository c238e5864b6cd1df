/** Connects this thread to the thread that holds a module's instances (the owner, see protocol.ts). There is one connection per module. */
import { BroadcastChannel, threadId } from 'node:worker_threads'
import { GrapevineError } from '../../../util/errors.ts'
import { sharedWords } from '../../../util/threads/shared.ts'
import { STEP_TIMEOUT_MS } from '../../host/life/limits.ts'
import { Connection, type GiveUp, startLinked } from '../../host/threads/connection.ts'
import { ENDED, type Link, OPENING, STARTING, WORDS } from '../../host/threads/link.ts'
import { lentName } from '../../identity/source.ts'
import type { Greeting, ModuleFacts } from './protocol.ts'

/**
 * A call counts as hung after this many milliseconds. This limit is for threads without a hang watchdog. It is longer than the watchdog's
 * limit, so that a watchdog acts first where there is one.
 */
const CALL_TIMEOUT_MS = STEP_TIMEOUT_MS + 5_000

const owners = new Map<string, ModuleFacts & { readonly connection: Connection }>()

/**
 * Returns the connection to the owner of `file`, and connects on first use. If `file` is a module's path, a new thread becomes the owner.
 * Otherwise `file` names an environment that the user's program holds in its own thread (lending.ts).
 */
export function ownerOf(file: string): ModuleFacts & { readonly connection: Connection } {
  if (!owners.has(file)) {
    const connection = new Connection(lentName(file) === null ? startLinked('owner-worker', { file }) : toProgram(file), givingUp(file))
    connection.listenToEvents()
    owners.set(file, { ...(connection.result(OPENING, 'describe') as ModuleFacts), connection })
  }
  return owners.get(file)!
}

let greetings = 0

/**
 * Opens a link to the user's program. A BroadcastChannel reaches the program from any thread, but drops messages until the program listens.
 * So the client must not send calls before the program has answered the opening call.
 */
function toProgram(lent: string): Link {
  const greeting: Greeting = { channel: `${lent} ${threadId}.${++greetings}`, words: sharedWords(WORDS) }
  const [lobby, port] = [new BroadcastChannel(lent), new BroadcastChannel(greeting.channel)]
  lobby.postMessage(greeting)
  lobby.close()
  return { port, words: greeting.words }
}

function givingUp(file: string): GiveUp {
  const [lent, limit] = [lentName(file), `${CALL_TIMEOUT_MS / 1_000} s`]
  const lost = (code: string, what: string) =>
    new GrapevineError(code, 'local', `The environment ${lent ?? file} ${what}.`, { isFinal: true })
  return (life, waitedMs, method) => {
    if (life === ENDED) throw lost('environment_failed', 'ended its thread; catch its errors, and leave out process.exit()')
    if (waitedMs < CALL_TIMEOUT_MS) return
    throw life === STARTING && lent !== null
      ? lost('environment_hung', `lives in the program's thread, which has not answered for ${limit}; let its event loop run`)
      : lost('environment_hung', `did not come back from ${method}() for ${limit}; let its promise settle`)
  }
}
