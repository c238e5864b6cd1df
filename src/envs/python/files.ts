/**
 * The entry files of the bridge, which steps environments in Python processes. The paths are valid both in the source tree and in the
 * published package.
 */

import { fileURLToPath } from 'node:url'
import { ownEntry, ownFile } from '../../util/own-files.ts'

/** The entry script of the bridge's Python side. */
export const SCRIPT = fileURLToPath(ownFile('envs/python/server/bridge.py'))

/** The entry module of the thread that owns the Python processes. It is a `.js` file in the published package. */
export const WORKER = ownEntry('platform/node/entries/bridge-worker')
