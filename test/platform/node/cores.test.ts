import assert from 'node:assert/strict'
import { test } from 'node:test'
import { blasThreads, oneThreadEach } from '../../../src/envs/python/blas.ts'
import { spareInCgroups } from '../../../src/platform/node/cgroups.ts'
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

test("under a quota the mask counts, and not libuv's rounded number", () => {
  const files = (quota: number) => ({ 'cpu.max': `${quota} 100000\n`, '/proc/self/status': 'Cpus_allowed:\t03,000000f0\n' })
  assert.deepEqual([within('0::/\n', files(150_000), 1), within('0::/\n', files(1_600_000), 1)], [2, 6])
})

test('the cgroup with the fewest spare threads counts', () => {
  const spare = (files: Readonly<Record<string, string>>) =>
    spareInCgroups((path) => (path === '/proc/self/cgroup' ? '0::/a/b\n' : (files[path.replace('/sys/fs/cgroup/', '')] ?? null)))
  assert.equal(spare({ 'a/b/pids.max': '100\n', 'a/b/pids.current': '10\n', 'a/pids.max': '2048\n', 'a/pids.current': '2000\n' }), 48)
  assert.equal(spare({ 'a/b/pids.max': 'max\n', 'a/b/pids.current': '10\n' }), Infinity)
})

test('a variable for threads lifts only the limits of the libraries that read it', () => {
  const limited = (env: NodeJS.ProcessEnv) => Object.keys(oneThreadEach(env)).map((name) => name.split('_')[0])
  assert.deepEqual(limited({ OMP_NUM_THREADS: '' }), ['OMP', 'OPENBLAS', 'MKL', 'VECLIB'])
  assert.deepEqual(limited({ MKL_NUM_THREADS: '1' }), ['OMP', 'OPENBLAS', 'VECLIB'])
  assert.deepEqual(limited({ GOTO_NUM_THREADS: '4' }), ['OMP', 'MKL', 'VECLIB'])
  assert.deepEqual(limited({ OMP_NUM_THREADS: '4' }), ['VECLIB'])
  assert.deepEqual([{}, { OMP_NUM_THREADS: '64,2', MKL_NUM_THREADS: '1' }].map(blasThreads), [1, 64])
})
