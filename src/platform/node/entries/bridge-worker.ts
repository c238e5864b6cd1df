/**
 * Entry point of the thread that owns the child processes of one Python environment. The thread ends when the environment is closed, unless
 * it keeps its process for the next one.
 */
import { once } from 'node:events'
import { parentPort } from 'node:worker_threads'
import { type DescribeJob, serveDescription } from '../../../envs/python/life/serve-description.ts'
import { serveWorkers, type WorkersJob } from '../../../envs/python/worker.ts'

// This avoids top-level `await`, because in the published package another file imports this module. With top-level `await`, Node 22 would
// abort the whole process if the thread were terminated just as this module finishes.
void serve()

async function serve(): Promise<void> {
  const [job] = (await once(parentPort!, 'message')) as [WorkersJob | DescribeJob]
  if ('describes' in job) await serveDescription(job)
  else serveWorkers(job)
  if (job.keepsProcess) void serve()
}
