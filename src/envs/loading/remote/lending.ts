/**
 * Lets other threads use an environment that exists only in the user's program, such as a class. The instances stay in the program's
 * thread, which becomes their owner (see protocol.ts).
 */
import { BroadcastChannel, threadId } from 'node:worker_threads'
import { usageError } from '../../../util/errors.ts'
import { lentFile } from '../../identity/source.ts'
import { InstanceOwner, type Source, type Watching } from './owner.ts'
import type { Greeting } from './protocol.ts'

export interface Loan {
  /** The name that other threads of this process use in place of a file as the value of `--env`. */
  readonly file: string
  /** Closes the instances that are still open, as `InstanceOwner.close` does. Until then, the loan keeps the process alive. */
  end(settlingMs?: number): Promise<void>
}

let loans = 0

/**
 * Starts serving the environment to other threads. From then on, this thread must never block while it waits for a thread that uses the
 * environment, because both would wait forever. Throws `usage` under Bun and Deno.
 */
export function lend(source: Source, watching: Watching): Loan {
  // Neither runtime lets a blocked thread read a BroadcastChannel.
  const runtime = ['Bun', 'Deno'].find((name) => name.toLowerCase() in process.versions)
  if (runtime !== undefined) {
    const message = `Under ${runtime}, other threads cannot reach ${source.name} in your program; export it as the default of a file, and give that file's path, such as './env.ts', or use Node.`
    throw usageError(message)
  }
  const file = lentFile(source.name, `${threadId}.${++loans}`)
  const owner = new InstanceOwner(source, watching)
  const lobby = new BroadcastChannel(file)
  lobby.addEventListener('message', (event) => {
    const { channel, words } = (event as MessageEvent<Greeting>).data
    owner.serve({ port: new BroadcastChannel(channel), words })
  })
  const closeAtExit = (): void => void owner.close()
  process.on('exit', closeAtExit)
  return {
    file,
    async end(settlingMs) {
      process.off('exit', closeAtExit)
      lobby.close()
      await owner.close(settlingMs)
    },
  }
}
