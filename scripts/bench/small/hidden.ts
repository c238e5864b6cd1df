/** Tasks whose observation hides a part of their state. */
import {
  argmax,
  between,
  builtIn,
  changed,
  clip,
  continuous,
  discrete,
  episodic,
  normal,
  readings,
  type SmallTask,
  shares,
  times,
} from './task.ts'

/** A built-in environment of which only the values at `kept` are observed. */
const partly = (id: string, kept: readonly number[]) => () => {
  const inner = builtIn(id)()
  const seen = <T extends { readonly observation: Float32Array }>(result: T): T => ({
    ...result,
    observation: Float32Array.from(kept, (at) => result.observation[at]!),
  })
  return changed(inner, {
    observationSpace: readings(kept.length),
    reset: (how) => seen(inner.reset(how)),
    step: (action) => seen(inner.step(action)),
  })
}

/** Each step forward pays a little. At the tenth place, the turn that the first observation showed pays much. */
const maze = episodic(shares(3), discrete(3), (random) => {
  const turn = random() < 0.5 ? 1 : 2
  let place = 0
  return {
    look: () => [Number(place === 0 && turn === 1), Number(place === 0 && turn === 2), Number(place === 10)],
    act(action) {
      if ((action === 0) === (place === 10)) return 0
      return place++ < 10 ? 0.1 : 2 * Number(action === turn)
    },
    isOver: () => place > 10,
  }
})

/** Each step pays for repeating its sign, and the eighth pays for the cue that only the first one showed. */
const recall = episodic(readings(3), discrete(2), (random) => {
  const cue = Number(random() < 0.5)
  let [sign, steps] = [0, 0]
  return {
    look: () => [sign, steps === 0 ? 2 * cue - 1 : 0, Number(steps === 7)],
    act(action) {
      const reward = ++steps === 8 ? 5 * Number(action === cue) : Number(action === sign)
      sign = Number(random() < 0.5)
      return reward
    },
    isOver: () => steps === 8,
  }
})

/** The sign of two steps ago pays 1, and the present sign half as much. */
const echo = episodic(shares(4), discrete(4), (random) => {
  const draw = () => argmax(times(4, random))
  const signs = [draw()]
  return {
    look: () => times(4, (sign) => Number(sign === signs.at(-1))),
    act(action) {
      signs.push(draw())
      return Number(action === signs.at(-4)) + 0.5 * Number(action === signs.at(-2))
    },
  }
})

/** A cart should rest at 0 against a wind that is drawn for each episode, and that only its drift shows. */
const wind = episodic(readings(1), continuous(1), (random) => {
  const force = between(random, -0.7, 0.7)
  let place = normal(random)
  return {
    look: () => [place],
    act(push) {
      place = clip(place + clip(push) + force + 0.05 * normal(random), -5, 5)
      return -Math.abs(place)
    },
  }
})

const task = (make: SmallTask['make'], maxEpisodeSteps: number, reference: number): SmallTask => ({
  make,
  maxEpisodeSteps,
  reference,
  thousands: 60,
  episodes: 64,
})

export const HIDDEN = {
  BlindPendulum: task(partly('Pendulum-v1', [0, 1]), 200, -150),
  BlindAcrobot: task(partly('Acrobot-v1', [0, 1, 2, 3]), 500, -85),
  CueMaze: task(maze, 40, 3),
  LateEcho: task(echo, 30, 32.5),
  Recall: task(recall, 8, 12),
  Wind: task(wind, 30, -2),
}
