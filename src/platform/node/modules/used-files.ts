/**
 * Finds the files that a module's environment uses. The search runs in a new thread, where nothing is loaded or cached yet, while the
 * caller blocks. It runs on demand because a joiner learns the options from the manifest, and different options may open different files.
 */
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { TRACKING_MS } from '../../../envs/files/limits.ts'
import type { FileSource, UsedFiles } from '../../../envs/files/used.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { startWorker } from '../entries/start-worker.ts'

export interface FilesJob {
  readonly file: string
  readonly options: Readonly<Record<string, unknown>>
  readonly isRemote: boolean
  /** The thread posts one UsedFiles here. */
  readonly port: MessagePort
  /** One shared Int32, which becomes 1 when the thread exits. */
  readonly ended: Int32Array
}

/**
 * Returns a cached lookup of the files that the module uses with given options. The lookup throws `environment_module` if the thread does
 * not answer.
 */
export function usedFilesOf(file: string, isRemote: boolean): FileSource['used'] {
  const known = new Map<string, UsedFiles>()
  return (options) => {
    const key = JSON.stringify(options)
    const used = known.get(key) ?? track(file, options, isRemote)
    known.set(key, used)
    return used
  }
}

function track(file: string, options: FilesJob['options'], isRemote: boolean): UsedFiles {
  const { port1, port2 } = new MessageChannel()
  const job: FilesJob = { file, options, isRemote, port: port2, ended: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) }
  // Discard this instance's output, because the training instances print the same.
  const worker = startWorker('files-worker', { workerData: job, transferList: [port2], name: 'files', stdout: true, stderr: true })
  // A crash shows as a missing answer.
  worker.on('error', () => undefined)
  const waited = Atomics.wait(job.ended, 0, 0, TRACKING_MS)
  const used: UsedFiles | undefined = receiveMessageOnPort(port1)?.message
  port1.close()
  void worker.terminate()
  if (used !== undefined) return used
  const how = waited === 'timed-out' ? `took more than ${TRACKING_MS / 1_000} s` : 'ended its thread'
  const message = `The module ${file} cannot serve as an environment: creating and resetting it ${how}; grapevine envs --check reports more.`
  throw new GrapevineError('environment_module', 'local', message, { file })
}
