/** The forms in which the library takes a rule, the user's own controller. */
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { boundController } from '../envs/loading/rules/bound.ts'
import type { Named } from './environments.ts'

// biome-ignore lint/suspicious/noExplicitAny: a rule's observation has the type of its own environment
type Acting = (observation: any, options: { readonly actionMask?: any }) => unknown

interface Actor {
  act: Acting
  /** Is called before each episode. */
  reset?(): unknown
}

/**
 * A function from an observation to an action, an object or class with `act` and perhaps `reset`, or the path of a .ts, .js or .py file
 * that has one, as `FILE` or `FILE:NAME`. A constructor whose parameter is called `env` gets the instance that the rule plays.
 */
export type Rule = Acting | Actor | (new (env: never) => Actor) | string | URL

/** A rule in a form that another thread can use. Throws `rule` if `rule` is none. */
export function namedRule(rule: Rule, given?: string): Named {
  if (typeof rule === 'string' || rule instanceof URL)
    return { name: '', options: [], flag: rule instanceof URL ? fileURLToPath(rule) : resolve(rule) }
  const own = typeof rule === 'function' ? rule.name : Object(rule).constructor?.name.replace(/^Object$/, '')
  const name = (given ?? own).replace(/[^\w.-]/g, '') || 'baseline'
  const controller = boundController(name, rule)
  return { name, options: [], lent: { name, files: [], exported: { id: name, make: () => controller } } }
}
