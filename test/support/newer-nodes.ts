/** Nodes beside the one that runs the tests: the paths that NEWER_NODES lists, as PATH does. */
import assert from 'node:assert/strict'
import { delimiter } from 'node:path'

const listed = process.env.NEWER_NODES?.split(delimiter) ?? []

export const withoutNewerNodes = listed.length === 0 && process.env.CI !== 'true' && 'set NEWER_NODES to paths of Nodes, as .ci/run does'

export function newerNodes(): readonly string[] {
  assert.ok(listed.length > 0, 'NEWER_NODES is not set')
  return listed
}
