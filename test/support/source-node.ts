/** For processes that tests start on a module of the source tree: words after `node` with which it starts several times as soon. */
import { fileURLToPath } from 'node:url'

export const SOURCE_NODE: readonly string[] = [
  '--require',
  fileURLToPath(new URL('../../src/platform/node/strip-cache.cjs', import.meta.url)),
]
