import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AGENT_VERSION, heartbeatTopic, parameterTopic, STATE_PROTOCOL } from '../../src/wire/protocol.ts'

test('the names that other builds know', () => {
  assert.equal(AGENT_VERSION, 'grapevine/2.1')
  assert.equal(STATE_PROTOCOL, '/grapevine/state/2')
  assert.equal(heartbeatTopic('ab12'), '/grapevine/2/ab12/beacon')
  assert.equal(parameterTopic('ab12'), '/grapevine/2/ab12/params')
})
