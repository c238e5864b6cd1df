/** Where the bridge's files lie, in the source tree and in the published package alike. */
import { fileURLToPath } from 'node:url'

/** The Python side. */
export const SCRIPT = fileURLToPath(new URL('../bridge/python/bridge.py', import.meta.url))

/** The entry of the thread that owns the children; it is `.js` in the published package. */
export const WORKER = new URL(
  `../../platform/node/entries/bridge-worker${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`,
  import.meta.url,
)
