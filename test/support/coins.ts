/** Environments for the library's tests. A coin is seen, and naming its side pays 1. What `make` creates waits 10 ms in every call. */
import { setTimeout as sleep } from 'node:timers/promises'

export class Coin {
  observationSpace = { kind: 'dict', spaces: { side: { kind: 'discrete', n: 2 } } } as const
  actionSpace = { kind: 'discrete', n: 2, start: 5 } as const
  prize: number
  #state = 1
  #side = 0

  constructor({ prize = 1 }: { prize?: number } = {}) {
    this.prize = prize
  }

  raise(by: number) {
    this.prize += by
  }

  reset({ seed }: { seed?: number } = {}) {
    this.#state = (Math.imul(seed ?? this.#state, 1_664_525) + 1_013_904_223) >>> 0
    this.#side = (this.#state >>> 20) & 1
    return { observation: { side: this.#side } }
  }

  step(action: number) {
    return { observation: { side: 0 }, reward: action === 5 + this.#side ? this.prize : 0, terminated: true, truncated: false }
  }
}

/** The calls of this thread's waiting coins: those in progress by method, the most at one time, and the instances that are open. */
export const calls = { now: new Map<string, number>(), most: new Map<string, number>(), open: 0 }

async function waited<T>(method: string, result: () => T): Promise<T> {
  calls.now.set(method, (calls.now.get(method) ?? 0) + 1)
  calls.most.set(method, Math.max(calls.most.get(method) ?? 0, calls.now.get(method)!))
  await sleep(10)
  calls.now.set(method, calls.now.get(method)! - 1)
  return result()
}

/** No function here is declared async, so only its result shows that it waits. */
export function make(options: { prize?: number }) {
  return waited('make', () => {
    const coin = new Coin(options)
    calls.open++
    return {
      observationSpace: coin.observationSpace,
      actionSpace: coin.actionSpace,
      reset: (how: { seed?: number }) => waited('reset', () => coin.reset(how)),
      step: (action: number) => waited('step', () => ({ ...coin.step(action), info: { page: new AbortController(), log() {} } })),
      close: () => waited('close', () => calls.open--),
    }
  })
}
