/** Where the bridge's files lie, in the source tree and in the published package alike. */

import { fileURLToPath } from 'node:url'
import { ownEntry, ownFile } from '../../util/own-files.ts'

/** The Python side. */
export const SCRIPT = fileURLToPath(ownFile('envs/bridge/python/bridge.py'))

/** The entry of the thread that owns the children; it is `.js` in the published package. */
export const WORKER = ownEntry('platform/node/entries/bridge-worker')
