/**
 * Entry point of the thread that holds the instances of an asynchronous environment module. It answers the calls of its client, which is
 * the thread that started it (see envs/loading/remote/protocol.ts).
 */

import { workerData } from 'node:worker_threads'
import { asProgram, keepOpen } from '../../../envs/host/life/instances.ts'
import { ENDING_POLL_MS } from '../../../envs/host/life/limits.ts'
import { isLeaving } from '../../../envs/host/life/threads.ts'
import { ENDED, failure, type Link, OPENING, type Reply, respond, setLife } from '../../../envs/host/threads/link.ts'
import { importedModule } from '../../../envs/loading/own-module.ts'
import { InstanceOwner } from '../../../envs/loading/remote/owner.ts'
import { followChance } from '../../../envs/rehearsal/seeded-chance.ts'
import { messageOf } from '../../../util/errors.ts'
import { passPrintsOn, showPrinted } from '../../../util/prints.ts'

const { file, ...link } = workerData as Link & { readonly file: string }

followChance()
passPrintsOn((printed) => link.port.postMessage({ printed } satisfies Reply))
// The environment may throw in the callback of a socket or a timer, where no caller can catch the error. The error is only printed, and the
// affected instance then fails or hangs in a later call.
process.on('uncaughtException', (error) =>
  showPrinted(`grapevine: The environment threw outside a call: ${error?.stack ?? messageOf(error)}\n`),
)
// Register this thread like an open instance until it exits, so that the client waits for the thread's instances to close.
keepOpen(() => setLife(link, ENDED), true)

let owner: InstanceOwner | undefined
const watch = setInterval(async () => {
  if (!isLeaving()) return
  clearInterval(watch)
  await owner?.close()
  process.exit()
}, ENDING_POLL_MS)

try {
  owner = new InstanceOwner({ name: file, ...(await importedModule(file)) })
} catch (error) {
  respond(link, failure(OPENING, error))
  process.exit()
}
owner.serve(link)
// From here on this thread runs only the module's code. The promise never settles, so every process that the module starts is tracked, and
// ends with the thread.
void asProgram(file, () => new Promise(() => undefined))
