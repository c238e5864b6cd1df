/** Entry point of the thread that owns the child processes of one Python environment. The thread ends when the environment is closed, unless it keeps its process for the next one. */
import { once } from 'node:events'
import { parentPort } from 'node:worker_threads'
import type { DescribeThreadData } from '../../../envs/python/life/describing.ts'
import { serveDescription } from '../../../envs/python/life/serve-description.ts'
import type { BridgeThreadData } from '../../../envs/python/plan.ts'
import { serveBridge } from '../../../envs/python/serve.ts'

// This avoids top-level `await`, because in the published package another file imports this module. With top-level `await`, Node 22 would
// abort the whole process if the thread were terminated just as this module finishes.
void serve()

async function serve(): Promise<void> {
  const [data] = (await once(parentPort!, 'message')) as [BridgeThreadData | DescribeThreadData]
  if ('job' in data) await serveDescription(data)
  else serveBridge(data)
  if (data.keepsProcess) void serve()
}
