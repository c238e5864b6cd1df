/**
 * Implements `start --attached`, the process that trains for one call of Python's `train` (python/grapevine/_training/train.py). The first
 * line of stdin is the request, which session/train carries out. The end of stdin counts as Ctrl-C, which also covers Python being killed.
 */
import { createInterface } from 'node:readline'
import { DONE } from '../session/exit.ts'
import type { Context, Io } from '../session/io.ts'
import type { TrainRequest } from '../session/train/request.ts'
import { trainSession } from '../session/train/session.ts'

export function trainAttached({ io, version }: Context): Promise<number> {
  return withRequest<TrainRequest>(io, (request, leaving, copyPlays) => trainSession(request, { io: leaving, version, copyPlays }))
}

/**
 * Reads a request from the first line of stdin, and resolves with the exit code of `serve`. That gets an Io for which the end of stdin is
 * Ctrl-C, and a function that reads one further line.
 */
export async function withRequest<Request>(
  io: Io,
  serve: (request: Request, io: Io, next: <Line>() => Promise<Line | null>) => Promise<number>,
): Promise<number> {
  const input = createInterface({ input: process.stdin })
  const hungUp = new Promise<null>((resolve) => input.once('close', () => resolve(null)))
  const next = async () => {
    const line = await Promise.race([new Promise<string>((resolve) => input.once('line', resolve)), hungUp])
    return line === null ? null : JSON.parse(line)
  }
  try {
    const request = await next()
    return request === null ? DONE : await serve(request, leavingWith(hungUp, io), next)
  } finally {
    process.stdin.destroy()
  }
}

/** An Io in which the end of stdin and every signal count as a single Ctrl-C, so that no launched peer outlives the call. */
function leavingWith(hungUp: Promise<null>, io: Io): Io {
  return {
    ...io,
    onLeave(listener) {
      let isWaiting = true
      const leave = () => {
        if (isWaiting) listener('SIGINT')
        isWaiting = false
      }
      void hungUp.then(leave)
      const release = io.onLeave(leave)
      return () => {
        isWaiting = false
        release()
      }
    },
  }
}
