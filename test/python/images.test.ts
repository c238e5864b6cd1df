/** The tests themselves are in test_images.py. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test('images in any encoding reach training, predict and ONNX alike', { skip: withoutGymnasium() }, () => runPython('test_images'))
