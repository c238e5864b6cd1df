/**
 * The output of `--dry-run`: how the peers would cooperate and why, the manifest (the settings that all peers of a run share) as far as it
 * is known before the weights are initialised, this peer's settings, which of them are derived, and how it would use this machine.
 */

import { stringify } from 'yaml'
import { chooseCooperation } from '../cooperation/choose.ts'
import { cooperationText } from '../cooperation/texts.ts'
import { givenEnvironment, withoutPrivateOptions } from '../daemon/private-values.ts'
import { withSeals } from '../envs/identity/privacy/arguments.ts'
import { requireFits } from '../learn/footprint.ts'
import { explainRun } from '../peer/joining/create.ts'
import { explainProgramRun } from '../peer/joining/program-run.ts'
import { learnerSettings } from '../peer/run/run.ts'
import { plansFor } from '../platform/node/learner/planned.ts'
import { defaultMemoryLimit } from '../platform/node/memory-watchdog.ts'
import { systemRandom } from '../platform/node/random.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { MachineUse } from '../ports/machine.ts'
import { choiceText } from '../settings/choice-text.ts'
import { derivedOf, type Sources } from '../settings/derived.ts'
import type { ProposedRun } from '../settings/run-choice.ts'
import type { PeerSettings } from '../settings/settings.ts'

/** The placeholder for the creator's peer id, which is unknown until its data folder is open. */
const NO_PEER_YET = 'this peer'

/** The name that the JSON output has for peers that train as a synchronous group. It is also the value of `--outer` that asks for one. */
const GROUP_IN_JSON = 'rounds'

const CHANGES_NOTE = 'the gossip of changes; another period or codec below selects snapshots instead'

/** Returns the output as YAML, or as one line of JSON. Throws the errors that creating the run would throw before it allocates anything. */
export function dryRun(settings: PeerSettings, sources: Sources, json: boolean, machine?: MachineUse): string {
  const { run, typed: _, ...rest } = settings
  // A key from an invite token is secret, so it is not printed.
  const local = rest.swarmKey !== null && 'hex' in rest.swarmKey ? { ...rest, swarmKey: 'from the invitation' } : rest
  const { manifest, cooperation, choice, rule } = 'newRun' in run || 'program' in run ? planned(run, settings) : {}
  const which = 'join' in run ? { join: run.join } : 'resume' in run ? run : { manifest }
  // Print `--cooperation gossip` among the settings. The manifest does not record that flag, but a saved output needs it to derive the same
  // defaults when it is used as a settings file.
  const asked = cooperation?.reason === 'gossip' && { cooperation: 'gossip' }
  const printed = { ...which, settings: { ...local, ...asked }, derived: derivedOf(settings, sources, manifest) }
  // The YAML is the user's own settings file, and has every value. JSON is read by programs, which log it, so it has no private values.
  const shown = {
    ...(manifest && { manifest: withSeals(manifest, 'dry run') }),
    settings: withoutPrivateOptions(printed.settings, givenEnvironment(settings)),
  }
  if (json) return `${JSON.stringify({ choice, rule, cooperation, machine, ...printed, ...shown })}\n`
  // Printed as a YAML comment, because editing it would have no effect.
  const comment = cooperation
    ? `# cooperation: ${cooperation.way === GROUP_IN_JSON ? 'group' : cooperation.way} (${cooperation.reason})\n# ${cooperation.text}\n`
    : ''
  const yaml = stringify(printed, { aliasDuplicateObjects: false })
  const noted = rule === 'changes' ? yaml.replace(/^ {2}averaging:$/m, `$& # ${CHANGES_NOTE}`) : yaml
  const chosen = choice
    ? `# algorithm: ${choice.algorithm}\n# ${choice.settings}\n${choice.observation ? `# observation: ${choice.observation}\n` : ''}`
    : ''
  return noted + chosen + (machine ? machineComment(machine, manifest?.algorithm) : '') + comment
}

/** How a new run would use this machine. Undefined for an existing run, whose manifest is not read here, and for a custom training loop. */
export async function plannedMachine(settings: PeerSettings): Promise<MachineUse | undefined> {
  if (!('newRun' in settings.run)) return undefined
  const { plan } = explainRun(settings.run.newRun, systemRandom, NO_PEER_YET, settings)
  requireFits(plan, settings, defaultMemoryLimit())
  return (await plansFor(learnerSettings(plan, settings, NO_PEER_YET, false)))[0]
}

function machineComment(
  { summary, rollout, fragment, minibatch }: MachineUse,
  algorithm: LearnerSettings['algorithm'] | undefined,
): string {
  const { sizing, horizonOpen, horizonSeconds } = algorithm ?? {}
  const size = sizing && horizonOpen ? 'small at first; in a long run ' : sizing && horizonSeconds ? 'about ' : ''
  return `# machine: ${summary}\n# rollout: ${size}${rollout} step${rollout === 1 ? '' : 's'} in fragments of ${fragment}, and minibatches of ${minibatch}\n`
}

function planned(run: ProposedRun, settings: PeerSettings) {
  const { plan, cooperation } =
    'program' in run
      ? explainProgramRun(run.program, systemRandom, NO_PEER_YET)
      : explainRun(run.newRun, systemRandom, NO_PEER_YET, settings)
  if (!plan.program) requireFits(plan, settings, defaultMemoryLimit())
  const algorithm = plan.algorithm?.id ?? ''
  const now = chooseCooperation(cooperation, settings.averageGradients === false ? { gradients: 'group_off' } : {})
  const { rule } = plan.averaging
  const text = cooperationText(cooperation, { rule, algorithm, steps: 0 }, now)
  const way = cooperation.way === 'gradients' ? GROUP_IN_JSON : cooperation.way
  const choice = 'newRun' in run && !plan.program ? choiceText(run.newRun, plan) : undefined
  return { choice, rule, manifest: { ...plan, nonce: undefined }, cooperation: { way, reason: cooperation.reason, text } }
}
