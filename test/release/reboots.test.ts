/** Machines that are rebooted or lose their power find their run again under the commands of the systemd unit (network namespaces; skipped without). */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { Machines } from '../../scripts/chaos/network.ts'

const root = join(import.meta.dirname, '../..')
const skip = Machines.areThere() ? false : 'needs network namespaces: root on Linux'

test('three random reboots and power cuts leave one swarm with one run', { skip }, () => {
  const options = ['--require', './src/platform/node/strip-cache.cjs', 'scripts/chaos/main.ts', '--reboots', '--times', '3']
  const { status, stdout, stderr } = spawnSync(process.execPath, options, { cwd: root, encoding: 'utf8' })
  assert.equal(status, 0, `${stdout}\n${stderr}`)
})
