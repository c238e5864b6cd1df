/**
 * Implements `compare --cell`, the process of one job (launch/host/jobs.ts). It reads its request from stdin, and writes its answer into
 * its folder. A job that is interrupted writes no answer.
 */
import { join } from 'node:path'
import { endTemplate } from '../../envs/python/life/template.ts'
import { ANSWER_FILE } from '../../launch/limits.ts'
import { replaceWhole } from '../../platform/node/system/whole-file.ts'
import { DONE } from '../../session/exit.ts'
import type { Context } from '../../session/io.ts'
import type { Cell } from '../../sim/compare/cell.ts'
import { FINAL_EPISODES } from '../../sim/compare/limits.ts'
import { withRequest } from '../attached.ts'
import { type JudgingOrder, judged, type RunOrder, trained } from './trained.ts'

export type JobRequest =
  { readonly kind: 'simulate'; readonly cell: Cell } | ({ readonly kind: 'train' } & RunOrder) | ({ readonly kind: 'judge' } & JudgingOrder)

export function serveJob({ io, version }: Context): Promise<number> {
  return withRequest<JobRequest & { readonly folder: string }>(io, async (request, leaving) => {
    const answer = await answerTo(request, request.folder, { io: leaving, version }).finally(endTemplate)
    if (answer !== null) await replaceWhole({ path: join(request.folder, ANSWER_FILE), content: JSON.stringify(answer) })
    return DONE
  })
}

async function answerTo(request: JobRequest, folder: string, context: Context): Promise<object | null> {
  if (request.kind === 'train') return trained(request, folder, context)
  if (request.kind === 'judge') return judged(request, context.io)
  const release = context.io.onLeave(() => context.io.exit(DONE))
  return (await import('./task.ts')).runHere(request.cell, FINAL_EPISODES).finally(release)
}
