/** The file that a tab's button saves, in the format of `grapevine export`. */
import { layout } from '../../engines/layout/layout.ts'
import { asTrained } from '../../envs/rehearsal/fit/upgrade-players.ts'
import { actorAlone } from '../../learn/networks/actor-alone.ts'
import type { Run } from '../../peer/run/run.ts'
import { policyFacts } from '../../policies/policy-facts.ts'
import { sealTensors } from '../../store/formats/sealed-tensors.ts'
import { policyTensors } from '../../store/policy-file.ts'
import { requireOwn } from '../../wire/manifest.ts'

export async function policyFile(run: Run): Promise<Uint8Array> {
  const { parameters, normalisers: all, version, steps } = await run.learner.snapshot()
  const { environment: stated, wrappers, algorithm, network, normalisers } = actorAlone({ ...requireOwn(run.manifest), normalisers: all })
  const { returnMean } = run.learner.progress()
  const environment = { ...stated, options: asTrained(stated, stated.options) }
  const replica = { environment, wrappers, algorithm: algorithm.id, network, normalisers, run: run.id, version, steps, returnMean }
  return sealTensors(policyTensors({ facts: { ...policyFacts(replica), environment: stated }, parameters }, layout(network).slices))
}
