/** What uses up the restarts of a host, with logins and waits that the test plays. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { type HostContext, LaunchedHost } from '../../src/launch/launched-host.ts'
import { RESTARTS } from '../../src/launch/limits.ts'
import { localLink } from '../../src/launch/local-link.ts'
import { Restarts } from '../../src/launch/restarts.ts'
import { systemClock } from '../../src/util/system-clock.ts'
import { scratchFolder } from '../support/scratch.ts'

/** Returns a function that plays one fault, and resolves with what the launcher did about it. */
function setUp(context: TestContext, shared: Partial<HostContext> = {}, cutStarts = 0) {
  context.mock.method(systemClock, 'sleep', async () => undefined)
  const hosts = [new LaunchedHost({ name: 'a', peers: 1 }, shared as HostContext)]
  let [isAlive, done, starts] = [true, '', 0]
  const restarts = new Restarts(hosts, shared as HostContext, new AbortController().signal, {
    prepare: async () => true,
    async start(host, adoptsOnly) {
      if (++starts <= cutStarts) return false
      host.wasAdopted = isAlive
      done = isAlive || adoptsOnly ? 'reconnected' : 'restarted'
      return true
    },
  })
  return async (fault: 'drop' | 'kill' | 'reboot'): Promise<string> => {
    isAlive = fault === 'drop'
    done = 'nothing'
    restarts.ask(hosts[0]!, fault === 'kill' ? 'killed' : 'disconnected')
    await restarts.settled()
    return done
  }
}

test('kills and reboots use restarts; a dropped connection uses none, and needs none', async (context) => {
  const after = setUp(context)
  for (let used = 0; used < RESTARTS.most; used++) {
    for (let drops = 0; drops < 5; drops++) assert.equal(await after('drop'), 'reconnected')
    assert.equal(await after(used === 1 ? 'reboot' : 'kill'), 'restarted')
  }
  assert.deepEqual([await after('drop'), await after('kill'), await after('reboot')], ['reconnected', 'nothing', 'reconnected'])
})

test('a host that may only adopt peers starts none', async () => {
  const link = localLink(scratchFolder(), { ended: () => undefined, carry: () => undefined })
  const admission = { run: 'run', address: '', swarmKey: null, secret: null, steps: { ledger: '', more: null }, deadline: null }
  assert.deepEqual((await link.call('start', 'owner', { ...admission, adoptsOnly: true }, [{}])).peers, [{ failure: null }])
  assert.deepEqual((await link.call('peers', 'owner', 'run')).peers, [])
})

test('a host that was given back is not restarted', async (context) => {
  const after = setUp(context, { givenBack: () => ['a'] })
  assert.deepEqual([await after('kill'), await after('reboot')], ['nothing', 'nothing'])
})

test('a connection that drops again while it is being reopened is tried again', async (context) => {
  const after = setUp(context, {}, RESTARTS.most)
  assert.deepEqual([await after('drop'), await after('kill')], ['reconnected', 'restarted'])
})
