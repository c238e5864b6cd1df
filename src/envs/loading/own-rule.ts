/** Loads the user's rule (envs/identity/rule.ts) for this thread. */
import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { usageError } from '../../util/errors.ts'
import { isRule, ruleError, ruleParts } from '../identity/rule.ts'
import { lentName } from '../identity/source.ts'
import { type Controller, registerRule } from '../javascript/wrappers/ruled.ts'
import { remoteModule } from './remote/instance.ts'
import { boundController } from './rules/bound.ts'
import { importFault, importOwn } from './sources.ts'

/** Returns the rule with an absolute path, by which it can be played here. Python loads its own rules. Throws `rule` and `usage`. */
export async function loadRule(given: string): Promise<string> {
  if (!isRule(given)) throw usageError(`A rule is a .py, .ts or .js file, such as ./pid.py or ./rules.ts:pid, not "${given}".`)
  if (lentName(given) !== null) {
    registerRule(given, () => {
      const { reset, step } = (remoteModule(given).exported.make as (options: object) => Controller)({})
      // An instance of this thread cannot be sent to the program's.
      return { reset: ({ played }) => reset({ played: typeof played === 'string' ? played : undefined }), step }
    })
    return given
  }
  const { file, name, inPython } = ruleParts(given)
  const rule = [resolve(file), name ?? []].flat().join(':')
  if (!existsSync(file)) throw ruleError(rule, `is not there, because there is no file ${resolve(file)}`)
  if (inPython) return rule
  const { exported } = await importOwn(resolve(file)).catch((error) => {
    throw ruleError(rule, `cannot be loaded, because ${importFault(error).replace(/\.$/, '')}`)
  })
  const names = Object.keys(exported)
  const chosen = name ?? ['default', 'rule'].find((usual) => names.includes(usual)) ?? (names.length === 1 ? names[0]! : 'default')
  const choice = names.length === 0 ? 'export it' : `write ${basename(file)}:NAME, where NAME is one of ${names.join(', ')}`
  if (!names.includes(chosen)) throw ruleError(rule, `is not there, because ${basename(file)} has no export ${chosen}; ${choice}`)
  const controller = boundController(rule, exported[chosen])
  registerRule(rule, () => controller)
  return rule
}
