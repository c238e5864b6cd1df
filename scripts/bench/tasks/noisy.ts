/**
 * Episodes of one step: the right one of four answers to each of 20 questions earns 1 on average, and any other earns 0. The option `kind`
 * chooses the noise. With `collapse`, another answer pays from TURN_STEPS after a seed on, which only training gets to.
 */
import type { Environment } from '../../../src/envs/types.ts'
import { chance } from './chance.ts'

const QUESTIONS = 20
const ANSWERS = 4
const TURN_STEPS = 800

const normal = (random: () => number): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random())

/** Each gets two independent normal numbers and a uniform one. */
const REWARDS: Readonly<Record<string, (isRight: boolean, a: number, b: number, uniform: number) => number>> = {
  normal: (isRight, a, b) => (isRight ? 1 + 3 * a : 3 * b),
  gamble: (isRight, a) => (isRight ? 1 : 6 * a),
  jackpot: (isRight, _a, _b, uniform) => (isRight ? 1 : uniform < 0.05 ? 19 : -1),
  ruin: (isRight, _a, _b, uniform) => (isRight ? 1 : uniform < 0.05 ? -28.5 : 1.5),
  collapse: (isRight, a, b) => (isRight ? 1 + a : b),
}

export const id = 'Noisy-v0'

export function make({ kind = 'normal' }: { readonly kind?: string } = {}): Environment {
  let [random, question, steps] = [chance(0), 0, 0]
  const look = (): Float32Array => Float32Array.from({ length: QUESTIONS }, (_, i) => Number(i === question))
  return {
    observationSpace: { kind: 'box', shape: [QUESTIONS], low: new Float32Array(QUESTIONS), high: new Float32Array(QUESTIONS).fill(1) },
    actionSpace: { kind: 'discrete', n: ANSWERS },
    reset({ seed } = {}) {
      if (seed !== undefined) [random, steps] = [chance(seed), 0]
      question = Math.floor(QUESTIONS * random())
      return { observation: look(), info: {} }
    },
    step(action) {
      const hasTurned = kind === 'collapse' && ++steps > TURN_STEPS
      const reward = REWARDS[kind]!(action === (question + Number(hasTurned)) % ANSWERS, normal(random), normal(random), random())
      return { observation: look(), reward, terminated: true, truncated: false, info: {} }
    },
    close() {},
  }
}
