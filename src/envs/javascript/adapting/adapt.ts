/**
 * Adapts a custom environment to the internal `Environment` interface: spaces and observations become flat rows, and actions are converted
 * to what its `step` expects. A result that does not fit, or a number that is non-finite or too large, throws a GrapevineError that says
 * what to fix.
 */

import { GrapevineError } from '../../../util/errors.ts'
import type { OwnEnvironment } from '../../contract/declared.ts'
import { packArrays } from '../../contract/memory.ts'
import { requireSequence } from '../../contract/options/max-rows.ts'
import { offsetsIn } from '../../contract/options/offsets.ts'
import type { Options } from '../../contract/options/options.ts'
import { type OwnSpaces, PARTS_LEFT_OUT, spacesInOrder } from '../../contract/options/order.ts'
import type { Ahead, BoxSpace, Environment, ResetOptions, Space, StepResult } from '../../contract/types.ts'
import { type ActionForm, actionForm } from './acting.ts'
import { encodeGoalInfo } from './goal-infos.ts'
import { rewardsOf } from './goals.ts'
import { aheadOf } from './members.ts'
import { type ObservationForm, observationForm } from './observing.ts'
import { refusePromise } from './promises.ts'
import { type Beginning, maskIn, readBeginning, readResult, requireReward } from './results.ts'
import { Team } from './team.ts'
import { moverReward, namesMovers, playerIn, tooManyPlayers } from './turns.ts'

type Info = Readonly<Record<string, unknown>>

/**
 * `made` is whatever the user's factory returned. `players` is the number of players that the registry entry states (2 for a turn-based
 * game); null forces a single-player environment. `maxRows` is the padded length of Sequence observations, and `options` may say how the spaces
 * are flattened (contract/options/fit.ts). Throws the error `environment` if `made` is not an environment, and `space` for an
 * invalid space.
 */
export function adaptEnvironment(made: unknown, id: string, players?: number | null, maxRows?: number, options: Options = {}): Environment {
  const own = requireEnvironment(made, id)
  const { agents = 1, saveState, restoreState, render } = own
  const declared = players === null || (players ?? 1) > 1 ? players : own.players
  const { observationSpace, actionSpace } = spacesInOrder(own, options)
  const spaces = { observationSpace, actionSpace, offsets: offsetsIn(options) }
  const adapted =
    agents === 1
      ? new Adapted(own, spaces, declared === 2 && !namesMovers(own, id) ? 1 : declared, maxRows)
      : new Team(own, spaces, agents, maxRows)
  if (!(PARTS_LEFT_OUT in options)) requireSequence(id, maxRows, adapted.observationSpace)
  return Object.assign(
    adapted,
    saveState === undefined ? {} : { saveState: () => adapted.save(saveState.call(own)) },
    restoreState === undefined ? {} : { restoreState: (bytes: Uint8Array) => restoreState.call(own, adapted.restore(bytes)) },
    render === undefined ? {} : { render: () => render.call(own) },
  )
}

function requireEnvironment(made: unknown, id: string): OwnEnvironment {
  const refused = (why: string) => new GrapevineError('environment', 'local', `What was made as "${id}" is no environment: ${why}.`, { id })
  refusePromise(made, 'make()')
  if (made === undefined) throw refused('it is undefined; let the function return the environment')
  if (typeof made !== 'object' || made === null) throw refused(`it is ${typeof made === 'function' ? 'a function' : String(made)}`)
  const own = made as OwnEnvironment
  const missing = (['reset', 'step'] as const).find((name) => typeof own[name] !== 'function')
  if (missing !== undefined) throw refused(`it has no method ${missing}()`)
  const { agents = 1 } = own
  if (!Number.isInteger(agents) || agents < 1) throw refused(`its "agents" must be an integer of at least 1, not ${String(agents)}`)
  return own
}

class Adapted implements Environment {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly players: 1 | 2
  readonly computeRewards: Environment['computeRewards']
  readonly ahead: Ahead | undefined
  /**
   * The `players` value that the environment declares. The type is `unknown` because an environment that is not a game may use that name
   * for something else.
   */
  readonly #players: unknown
  readonly #own: OwnEnvironment
  readonly #observationForm: ObservationForm
  readonly #actionForm: ActionForm
  /** The player to move in a game. */
  #mover = 0

  constructor(own: OwnEnvironment, spaces: OwnSpaces, players: unknown, maxRows: number | undefined) {
    const [seen, acted] = [observationForm(spaces.observationSpace, maxRows, spaces.offsets), actionForm(spaces.actionSpace)]
    this.players = players === 2 ? 2 : 1
    this.#players = players
    this.#own = own
    this.#observationForm = seen
    this.#actionForm = acted
    this.observationSpace = seen.space
    this.actionSpace = acted.space
    this.computeRewards = players === 2 ? undefined : rewardsOf(own, seen.space, spaces.offsets)
    this.ahead = aheadOf(own, (action) => acted.native(action))
  }

  reset(options: ResetOptions = {}): ReturnType<Environment['reset']> {
    const begun = readBeginning(this.#own.reset(options))
    if (typeof this.#players === 'number' && this.#players > 2 && begun.info.player !== undefined) throw tooManyPlayers(this.#players)
    if (this.players === 2) this.#mover = playerIn(begun.info)
    return { observation: this.#observationForm.row(begun.observation), info: this.#masked(begun, false) }
  }

  step(action: number | Float32Array): StepResult {
    const result = readResult(this.#own.step(this.#actionForm.native(action) as never))
    const [terminated, truncated] = [Boolean(result.terminated), Boolean(result.truncated)]
    const observation = this.#observationForm.row(result.observation)
    const reward = this.players === 2 ? moverReward(result, this.#mover) : requireReward(result.reward)
    const info = this.#masked(result, terminated || truncated)
    if (this.computeRewards) return { observation, reward, terminated, truncated, info, goalInfo: encodeGoalInfo(result.info) }
    if (this.players === 1) return { observation, reward, terminated, truncated, info }
    this.#mover = playerIn(info, terminated ? this.#mover : undefined)
    return { observation, reward, terminated, truncated, info: { ...info, player: this.#mover } }
  }

  /** Prefixes a game's saved state with the player to move. */
  save(own: Uint8Array): Uint8Array {
    return this.players === 2 ? packArrays([Uint8Array.of(this.#mover), own]) : own
  }

  /** Restores the player to move, and returns the remaining bytes, which are the environment's own state. */
  restore(bytes: Uint8Array): Uint8Array {
    if (this.players === 1) return bytes
    this.#mover = bytes[0] === 1 ? 1 : 0
    // The copy starts at offset 0 of its buffer, so the environment can view it as an array of wider numbers.
    return Uint8Array.from(bytes.subarray(1))
  }

  close(): void {
    this.#own.close?.()
  }

  #masked({ observation, info }: Beginning, over: boolean): Info {
    let mask = maskIn(info)
    if (mask === undefined) mask = maskIn(observation)
    if (mask === undefined && typeof this.#own.actionMasks === 'function') mask = this.#own.actionMasks() ?? null
    return mask === undefined ? info : { ...info, actionMask: this.#actionForm.mask(mask, over) }
  }
}
