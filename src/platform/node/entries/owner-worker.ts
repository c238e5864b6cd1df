/** Entry point of the thread that owns the instances of an asynchronous module for the thread that started it (modules/remote). */

import { workerData } from 'node:worker_threads'
import { asProgram, keepOpen } from '../../../envs/python/life/instances.ts'
import { ENDING_POLL_MS } from '../../../envs/python/life/limits.ts'
import { isLeaving } from '../../../envs/python/life/threads.ts'
import { messageOf } from '../../../util/errors.ts'
import { passPrintsOn, showPrinted } from '../../../util/prints.ts'
import { importedModule } from '../modules/own-module.ts'
import { InstanceOwner } from '../modules/remote/owner.ts'
import { ENDED, failure, type Link, OPENING, type Reply, respond, setLife } from '../modules/transport/protocol.ts'

const { file, ...link } = workerData as Link & { readonly file: string }

passPrintsOn((printed) => link.port.postMessage({ printed } satisfies Reply))
// A callback of a socket or a timer may throw, and nothing can catch that. Its instance then fails or hangs in a later call.
process.on('uncaughtException', (error) =>
  showPrinted(`grapevine: The environment threw outside a call: ${error?.stack ?? messageOf(error)}\n`),
)
// This thread counts as open until it exits, so that the client waits for its instances to close.
keepOpen(() => setLife(link, ENDED))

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
// All further code of this thread is the module's, so that each process that it starts ends with the thread.
void asProgram(file, () => new Promise(() => undefined))
