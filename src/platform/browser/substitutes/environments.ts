/** Built-in environments that a tab loads once a run has asked for one. LunarLander's physics alone weigh a sixth of all else. */
import type * as acrobot from '../../../envs/builtin/classic/acrobot.ts'
import type * as car from '../../../envs/builtin/classic/mountain-car.ts'
import type * as pendulum from '../../../envs/builtin/classic/pendulum.ts'
import type * as four from '../../../envs/builtin/connect-four/connect-four.ts'
import type * as search from '../../../envs/builtin/connect-four/search.ts'
import type * as sea from '../../../envs/builtin/deep-sea/deep-sea.ts'
import type * as exploitability from '../../../envs/builtin/kuhn-poker/exploitability.ts'
import type * as poker from '../../../envs/builtin/kuhn-poker/kuhn-poker.ts'
import type * as lander from '../../../envs/builtin/lander/lander.ts'
import type * as games from '../../../envs/builtin/minatar/games.ts'
import type * as companions from '../../../envs/builtin/spread/companions.ts'
import type * as spread from '../../../envs/builtin/spread/spread.ts'
import { GrapevineError } from '../../../util/errors.ts'

let wanted: (() => Promise<void>) | null = null

/** Stands for a class or a function until `load` has replaced it. */
function notYet<T>(name: string, load: () => Promise<void>): T {
  function ask(): never {
    wanted = load
    throw new GrapevineError('not_loaded', 'local', `${name} is not loaded yet.`)
  }
  return ask as T
}

export let AcrobotRows: typeof acrobot.AcrobotRows = notYet('Acrobot', async () => {
  ;({ AcrobotRows } = await import('../../../envs/builtin/classic/acrobot.ts'))
})

export let MountainCarRows: typeof car.MountainCarRows = notYet('MountainCar', loadCars)
export let MountainCarContinuousRows: typeof car.MountainCarContinuousRows = notYet('MountainCarContinuous', loadCars)

async function loadCars(): Promise<void> {
  ;({ MountainCarRows, MountainCarContinuousRows } = await import('../../../envs/builtin/classic/mountain-car.ts'))
}

export let PendulumRows: typeof pendulum.PendulumRows = notYet('Pendulum', async () => {
  ;({ PendulumRows } = await import('../../../envs/builtin/classic/pendulum.ts'))
})

export let LanderRows: typeof lander.LanderRows = notYet('LunarLander', async () => {
  ;({ LanderRows } = await import('../../../envs/builtin/lander/lander.ts'))
})

export let DeepSeaRows: typeof sea.DeepSeaRows = notYet('DeepSea', async () => {
  ;({ DeepSeaRows } = await import('../../../envs/builtin/deep-sea/deep-sea.ts'))
})

export let SpreadRows: typeof spread.SpreadRows = notYet('Spread', loadSpread)
export let withCompanions: typeof companions.withCompanions = notYet('Spread', loadSpread)

async function loadSpread(): Promise<void> {
  ;({ SpreadRows } = await import('../../../envs/builtin/spread/spread.ts'))
  ;({ withCompanions } = await import('../../../envs/builtin/spread/companions.ts'))
}

export let ConnectFourRows: typeof four.ConnectFourRows = notYet('ConnectFour', loadConnectFour)
export let searchMove: typeof search.searchMove = notYet('ConnectFour', loadConnectFour)

async function loadConnectFour(): Promise<void> {
  ;({ ConnectFourRows } = await import('../../../envs/builtin/connect-four/connect-four.ts'))
  ;({ searchMove } = await import('../../../envs/builtin/connect-four/search.ts'))
}

export let KuhnPokerRows: typeof poker.KuhnPokerRows = notYet('KuhnPoker', loadKuhnPoker)
export let kuhnPositions: typeof exploitability.kuhnPositions = notYet('KuhnPoker', loadKuhnPoker)
export let kuhnExploitability: typeof exploitability.kuhnExploitability = notYet('KuhnPoker', loadKuhnPoker)

async function loadKuhnPoker(): Promise<void> {
  ;({ KuhnPokerRows } = await import('../../../envs/builtin/kuhn-poker/kuhn-poker.ts'))
  ;({ kuhnPositions, kuhnExploitability } = await import('../../../envs/builtin/kuhn-poker/exploitability.ts'))
}

export let makeGame: typeof games.makeGame = notYet('MinAtar', async () => {
  ;({ makeGame } = await import('../../../envs/builtin/minatar/games.ts'))
})

/** Whether somebody asked for one, who may now ask again. */
export async function fetchEnvironment(): Promise<boolean> {
  await wanted?.()
  return wanted !== null
}
