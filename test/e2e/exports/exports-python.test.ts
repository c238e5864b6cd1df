/** Python reads what we export, with the libraries of others. Skipped, and said so, where python3 lacks them; never in CI, which installs them. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { layout } from '../../../src/engines/layout/layout.ts'
import { encodeOnnx } from '../../../src/policies/exports/onnx.ts'
import { sealTensors } from '../../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../../src/store/policy-file.ts'
import { imports } from '../../envs/bridge/support.ts'
import { packaged } from '../../python/support.ts'
import { BOX_TABLES, facts, NETWORKS, reference } from '../../support/exported.ts'
import { scratchFolder } from '../../support/scratch.ts'

const TOLERANCE = 1e-5
const ALL = { ...NETWORKS, ...BOX_TABLES }

function withoutLibraries(): string | false {
  if (process.env.CI === 'true' || imports('numpy, onnxruntime, safetensors')) return false
  return 'python3 cannot import numpy, onnxruntime and safetensors; install them with: pip install numpy onnxruntime safetensors'
}

test('ONNX Runtime and safetensors in Python give our outputs within 1e-5', { skip: withoutLibraries() }, async (context) => {
  const folder = scratchFolder()
  const cases = []
  for (const [name, spec] of Object.entries(ALL)) {
    const { parameters, observations, outputs } = await reference(spec)
    const policy = { facts: facts(spec), parameters }
    writeFileSync(join(folder, `${name}.onnx`), encodeOnnx(policy))
    writeFileSync(join(folder, `${name}.safetensors`), sealTensors(policyTensors(policy, layout(spec).slices)))
    const values = Object.fromEntries(Object.entries(outputs).map(([output, array]) => [output, [...array]]))
    const files = { onnx: `${name}.onnx`, safetensors: `${name}.safetensors` }
    cases.push({ name, input: spec.input, ...files, observations: [...observations], outputs: values })
  }
  writeFileSync(join(folder, 'cases.json'), JSON.stringify(cases))
  const report = JSON.parse(
    execFileSync('python3', [join(import.meta.dirname, '../../learn/exports.py'), folder], { encoding: 'utf8', env: packaged() }),
  ) as Readonly<Record<string, Readonly<Record<'onnx' | 'safetensors', Readonly<Record<string, number>>>>>>
  assert.deepEqual(Object.keys(report), Object.keys(ALL))
  for (const { name, outputs } of cases) {
    for (const format of ['onnx', 'safetensors'] as const) {
      const differences = report[name]![format]
      assert.deepEqual(Object.keys(differences), Object.keys(outputs))
      for (const [output, difference] of Object.entries(differences)) {
        assert.ok(difference <= TOLERANCE, `${output} of ${name} through ${format} is off by ${difference}`)
      }
      context.diagnostic(`${name}, ${format}: at most ${Math.max(...Object.values(differences)).toExponential(1)}`)
    }
  }
})
