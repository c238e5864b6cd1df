/**
 * Implements `compare --cell`, the process of one job (launch/host/jobs.ts). It reads its request from stdin, and writes its answer into
 * its folder. A job that is interrupted writes no answer.
 */
import { join } from 'node:path'
import { endTemplate } from '../../envs/python/life/template.ts'
import { ANSWER_FILE } from '../../launch/limits.ts'
import { BROKEN_EPISODES, type BrokenRule } from '../../learn/evaluate/broken.ts'
import { replaceWhole } from '../../platform/node/system/whole-file.ts'
import { DONE } from '../../session/exit.ts'
import type { Context } from '../../session/io.ts'
import type { Cell } from '../../sim/compare/cell.ts'
import { FINAL_EPISODES } from '../../sim/compare/limits.ts'
import { GrapevineError } from '../../util/errors.ts'
import { withRequest } from '../attached.ts'
import { checked, type TaskCheck } from './one-task/checked-job.ts'
import { type JudgingOrder, judged, type RunOrder, trained } from './trained.ts'

export type JobRequest =
  | { readonly kind: 'simulate'; readonly cell: Cell; readonly broken: BrokenRule }
  | ({ readonly kind: 'train' } & RunOrder)
  | ({ readonly kind: 'judge' } & JudgingOrder)

export function serveJob({ io, version }: Context): Promise<number> {
  return withRequest<JobRequest & { readonly folder: string; readonly check?: TaskCheck }>(io, async (request, leaving) => {
    const answer = await checked(request, leaving, () => answerTo(request, request.folder, { io: leaving, version }))
      .catch(inOwnWords)
      .finally(endTemplate)
    if (answer !== null) await replaceWhole({ path: join(request.folder, ANSWER_FILE), content: JSON.stringify(answer) })
    return DONE
  })
}

/** Rethrows `error`. Unlike `eval`, a comparison counts an accepted broken episode as the worst one, so that it flatters no setting. */
function inOwnWords(error: unknown): never {
  if (!(error instanceof GrapevineError && error.code === BROKEN_EPISODES)) throw error
  throw new GrapevineError(error.code, error.fault, error.message.replace('with what they had earned', 'as the worst one seen'), error.data)
}

async function answerTo(request: JobRequest, folder: string, context: Context): Promise<object | null> {
  if (request.kind === 'train') return trained(request, folder, context)
  if (request.kind === 'judge') return judged(request, context.io)
  const release = context.io.onLeave(() => context.io.exit(DONE))
  return (await import('./task.ts')).runHere(request.cell, FINAL_EPISODES, request.broken).finally(release)
}
