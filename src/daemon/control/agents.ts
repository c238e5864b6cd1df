/**
 * Lets other programs act as agents over the daemon's control socket. Each connection is one agent.
 *
 *   -> {"command":"act","observation":[0.1,0.2]}
 *   <- {"ok":true,"result":2}
 *   -> {"command":"end","reward":1}
 *   <- {"ok":true,"result":null}
 *
 * Both commands take "reward", the reward for the previous action. `act` also takes "mask", the action mask. `end` also takes "truncated"
 * (true if a time limit ended the episode), "observation" (the final one) and "info" (metrics such as {"is_success":true}).
 */

import { declaredAgent } from '../../envs/loading/program/task.ts'
import { ExternalAgent } from '../../platform/node/agents/agent.ts'
import type { Caller, ControlHandlers } from '../../platform/node/control.ts'
import type { OwnModule } from '../../ports/learner-settings.ts'
import { flag } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'

export function agentCommands(modules: readonly OwnModule[]): ControlHandlers {
  const task = modules.map(({ file }) => declaredAgent(file)).find((found) => found !== undefined)
  const agents = new WeakMap<Caller, ExternalAgent>()
  const agentOf = (caller: Caller): ExternalAgent => {
    if (task === undefined) {
      const message = `Agents need a run of their own environment: start it with ${flag('env', './agent.json')}, a file that declares their observation and action spaces.`
      throw usageError(message)
    }
    const known = agents.get(caller)
    if (known !== undefined) return known
    const agent = new ExternalAgent(task)
    agents.set(caller, agent)
    caller.stay(() => agent.end({ truncated: true }))
    return agent
  }
  return {
    async act({ observation, reward, mask }, caller) {
      const agent = agentOf(caller)
      await task!.episodes.waitInTurns()
      return listed(agent.act(observation, { reward, mask }))
    },
    end({ observation, reward, info, truncated = false }, caller) {
      if (typeof truncated !== 'boolean') throw usageError('"truncated" is true or false.')
      agentOf(caller).end({ observation, reward, info, truncated })
    },
  }
}

/** Converts the typed arrays in an action to plain arrays, for JSON. */
function listed(action: unknown): unknown {
  if (ArrayBuffer.isView(action)) return Array.from(action as Float32Array)
  if (Array.isArray(action)) return action.map(listed)
  if (typeof action !== 'object' || action === null) return action
  return Object.fromEntries(Object.entries(action).map(([name, value]) => [name, listed(value)]))
}
