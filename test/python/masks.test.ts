/** The bridge and `grapevine.load_policy` read masks as Gymnasium and the modules' side do: test_masks.py, with a policy for each vector. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import type { PolicyFacts } from '../../src/ports/policy.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { facts, head } from '../support/exported.ts'
import { scratchFolder } from '../support/scratch.ts'
import { runPython } from './support.ts'

/** Of each box in the vectors. */
const BOX_SIZE = 2

test('masks in every form, in the bridge and in load_policy', { skip: withoutGymnasium() }, async () => {
  const policies = scratchFolder()
  const vectors = JSON.parse(readFileSync(new URL('../vectors/masks.json', import.meta.url), 'utf8'))
  for (const [i, { space, flags }] of (vectors.gymnasium as { space: unknown; flags: string }[]).entries()) {
    const choices = flags.split(' ').map(({ length }) => length)
    const size = JSON.stringify(space).includes('"box"') ? BOX_SIZE : 0
    const network: NetworkSpec = {
      ...{ input: [1], torso: [] },
      heads: [head('logits', flags.replaceAll(' ', '').length), ...(size === 0 ? [] : [head('mean', size)])],
      vectors: size === 0 ? [] : [{ name: 'logStd', size, initial: 0 }],
    }
    const action: PolicyFacts['action'] =
      choices.length === 1 && size === 0 ? { kind: 'discrete', n: choices[0]! } : { kind: 'composite', choices, size, stages: [] }
    const policy = { facts: { ...facts(network), action }, parameters: new Float32Array(layout(network).parameterCount) }
    writeFileSync(join(policies, `${i}.safetensors`), sealTensors(policyTensors(policy, layout(network).slices)))
  }
  await runPython('test_masks', { GRAPEVINE_POLICIES: policies })
})
