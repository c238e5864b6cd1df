import { test } from 'node:test'
import { createTfjsEngine } from '../../src/engines/tfjs/tfjs.ts'
import { engineContract } from '../contract/engine.ts'
import { WITH_TENSORFLOW } from '../support/tensorflow.ts'

engineContract('tfjs cpu', () => createTfjsEngine({ deterministic: false, backend: 'cpu' }))
engineContract('tfjs wasm', () => createTfjsEngine({ deterministic: false, backend: 'wasm' }))

if (WITH_TENSORFLOW.skip) test('tfjs tensorflow', WITH_TENSORFLOW)
else engineContract('tfjs tensorflow', () => createTfjsEngine({ deterministic: false, backend: 'tensorflow' }))
