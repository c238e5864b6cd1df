/** Small tasks with one planted flaw each, and sound tasks that resemble them. They test the summary's advice. */
import type { Environment } from '../../../src/envs/types.ts'
import { between, changed, clip, continuous, discrete, type Episode, episodic, normal, readings, shares } from './task.ts'

export interface Planted {
  make(): Environment
  readonly maxEpisodeSteps?: number
  /** Matches advice that names the flaw. Absent for a sound task. */
  readonly flaw?: RegExp
}

/** Like `episodic`, and reports `is_success` in every step. */
function judged(size: number, actions: number, begin: (random: () => number) => Episode & { hasWon(): boolean }): () => Environment {
  return () => {
    let hasWon = () => false
    const inner = episodic(readings(size), discrete(actions), (random) => {
      const episode = begin(random)
      hasWon = episode.hasWon
      return episode
    })()
    return changed(inner, { step: (action) => ({ ...inner.step(action), info: { is_success: hasWon() } }) })
  }
}

/** Hover at a height of 1, above a floor that ends the episode. Each step pays `bonus` minus the distance. */
const hover = (bonus: number) =>
  episodic(readings(2), continuous(1), (random) => {
    let [height, speed] = [between(random, 0.1, 0.2), 0]
    return {
      look: () => [height, speed],
      act(push) {
        speed = 0.9 * speed + 0.2 * clip(push)
        height += 0.1 * speed
        return bonus - 1 - Math.abs(height - 1)
      },
      isOver: () => height < 0,
    }
  })

function truncating(make: () => Environment): () => Environment {
  return () => {
    const inner = make()
    return changed(inner, {
      step(action) {
        const result = inner.step(action)
        return { ...result, terminated: false, truncated: result.terminated }
      },
    })
  }
}

/** Walk along a line to a goal that is `distance` steps to the left or right. `reward` gets the remaining distance. */
const walk = (distance: number, reward: (left: number) => number) =>
  judged(1, 2, (random) => {
    let offset = random() < 0.5 ? distance : -distance
    return {
      look: () => [offset],
      act(action) {
        offset += 2 * action - 1
        return reward(Math.abs(offset))
      },
      isOver: () => offset === 0,
      hasWon: () => offset === 0,
    }
  })

/** Only one sequence of twelve actions pays. */
const lock = judged(1, 4, () => {
  let [opened, tried] = [0, 0]
  return {
    look: () => [tried],
    act(action) {
      opened += Number(action === (tried++ * 3) % 4)
      return Number(opened === 12)
    },
    isOver: () => tried === 12,
    hasWon: () => opened === 12,
  }
})

/** Name a sign that changes at every step. `seen` gives the observation, and `reward` gets whether the answer was right. */
const signs = (seen: (sign: number) => number, reward: (isRight: boolean, random: () => number) => number) =>
  episodic(shares(1), discrete(2), (random) => {
    let sign = Number(random() < 0.5)
    return {
      look: () => [seen(sign)],
      act(action) {
        const isRight = action === sign
        sign = Number(random() < 0.5)
        return reward(isRight, random)
      },
      isOver: (step) => step === 10,
    }
  })

/** Repeat the sign of the step before. */
const recall = episodic(shares(1), discrete(2), (random) => {
  let [earlier, sign] = [0, Number(random() < 0.5)]
  return {
    look: () => [sign],
    act(action) {
      const isRight = action === earlier
      earlier = sign
      sign = Number(random() < 0.5)
      return Number(isRight)
    },
    isOver: (step) => step === 10,
  }
})

/** Full throttle is always best. */
const throttle = episodic(readings(1), continuous(1), (random) => ({
  look: () => [random()],
  act: (push) => clip(push),
  isOver: (step) => step === 20,
}))

const shown = (sign: number) => sign

export const PLANTED: Readonly<Record<string, Planted>> = {
  QuittingPays: { make: hover(0), maxEpisodeSteps: 100, flaw: /quitting pays/ },
  CrashTruncated: { make: truncating(hover(3)), maxEpisodeSteps: 100, flaw: /as terminated/ },
  RareSuccess: { make: lock, flaw: /demonstrations/ },
  WrongSign: { make: walk(3, (left) => left), maxEpisodeSteps: 30, flaw: /sign of the reward/ },
  LoiteringPays: { make: walk(3, (left) => (left === 0 ? 2 : 1 / left)), maxEpisodeSteps: 30, flaw: /success pays more/ },
  IgnoredActions: { make: signs(shown, (_, random) => normal(random)), flaw: /reward depends on the actions/ },
  BlankObservation: { make: signs(() => 0, Number), flaw: /observation shows/ },
  NeedsMemory: { make: recall, flaw: /memory/ },
  SoundHover: { make: hover(3), maxEpisodeSteps: 100 },
  SoundWalk: { make: walk(3, () => -1), maxEpisodeSteps: 30 },
  SoundSigns: { make: signs(shown, Number) },
  SoundThrottle: { make: throttle },
}

/** The same for the classes of blind.py, whose author had not seen the rules of the advice. */
export const BLIND: Readonly<Record<string, Pick<Planted, 'flaw'>>> = {
  // Loitering beside the dock pays more than docking.
  FerryDock: { flaw: /success pays more|pays for progress/ },
  // The observation lacks the address.
  Courier: { flaw: /observation shows/ },
  // `reset` does not reset the step counter.
  Vault: { flaw: /reset/ },
  // The actions range over thousands.
  Flywheel: { flaw: /action's range|action space/ },
  Greenhouse: {},
  FruitBasket: {},
}
