import assert from 'node:assert/strict'
import { test } from 'node:test'
import { availableCores } from '../../../src/platform/node/cores.ts'

const within = (cgroup: string, files: Readonly<Record<string, string>>, allowed = 16) =>
  availableCores(allowed, (path) => (path === '/proc/self/cgroup' ? cgroup : (files[path.replace('/sys/fs/cgroup/', '')] ?? null)))

test('cgroup v2: the lowest quota up to the root counts, rounded up', () => {
  assert.equal(within('0::/a/b\n', { 'a/b/cpu.max': 'max 100000\n', 'a/cpu.max': '250000 100000\n', 'cpu.max': '800000 100000\n' }), 3)
  assert.equal(within('0::/\n', { 'cpu.max': '20000 100000\n' }), 1)
})

test('cgroup v1: a container finds its quota at the root of the mount, and -1 is none', () => {
  const cgroup = '5:cpuset:/docker/1\n4:cpu,cpuacct:/docker/1\n'
  const files = (quota: number) => ({ 'cpu,cpuacct/cpu.cfs_quota_us': `${quota}\n`, 'cpu,cpuacct/cpu.cfs_period_us': '50000\n' })
  assert.equal(within(cgroup, files(200_000)), 4)
  assert.equal(within(cgroup, files(-1)), 16)
})

test('the affinity mask wins where it allows less, and where there are no cgroups', () => {
  assert.equal(within('0::/\n', { 'cpu.max': '800000 100000\n' }, 2), 2)
  assert.equal(within('', {}, 6), 6)
})
