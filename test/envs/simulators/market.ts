/**
 * A module with all that one can have: composite actions, masks, agents that enter and leave, saved states, pictures, and a step in eleven that throws
 * where it is `fragile`. The instance whose `name` is `refuses`, `exits` or `waits` does that; the last one until `gate` is not 0.
 */
export const maxEpisodeSteps = 6

interface Options {
  readonly agents?: number
  readonly name?: number
  readonly fragile?: boolean
  readonly refuses?: number
  readonly exits?: number
  readonly waits?: number
  readonly gate?: Int32Array
}

export function make({ agents = 1, name = 0, fragile = false, refuses, exits, waits, gate }: Options) {
  if (name === refuses) throw new Error('EADDRINUSE')
  const state = new Uint32Array(2)
  const draw = (below: number) => {
    state[0] = Math.imul(state[0]!, 1_664_525) + 1_013_904_223
    return (state[0]! >>> 8) % below
  }
  const each = <T>(of: (agent: number) => T) => (agents === 1 ? of(0) : Array.from({ length: agents }, (_, agent) => of(agent)))
  const seen = () => ({
    observation: each((agent) => (agent > state[1]! ? null : [draw(100), name])),
    info: { actionMask: each(() => [1, draw(2), draw(2)]) },
  })
  return {
    agents,
    observationSpace: { kind: 'box', shape: [2], low: 0, high: 100 },
    actionSpace: { kind: 'composite', choices: [3], low: Float32Array.of(-1), high: Float32Array.of(1) },
    reset({ seed }: { readonly seed?: number }) {
      state.set([seed ?? state[0]!, 0])
      return seen()
    },
    step(action: Float32Array | Float32Array[]) {
      if (name === exits) process.exit()
      if (name === waits) Atomics.wait(gate!, 0, 0)
      if (fragile && draw(11) === 0) throw new Error('the market crashed')
      state[1]!++
      const reward = each((agent) => (Array.isArray(action) ? action[agent]! : action)[1]! + draw(5))
      return { ...seen(), reward, terminated: each(() => draw(5) === 0), truncated: false }
    },
    saveState: () => new Uint8Array(state.slice().buffer),
    restoreState: (bytes: Uint8Array) => state.set(new Uint32Array(bytes.slice().buffer)),
    render() {
      // biome-ignore lint/suspicious/noConsole: what a module prints is under test.
      console.log(`drawing ${name}`)
      return { left: 0, right: state[0]!, bottom: 0, top: name, background: 0, shapes: [] }
    },
  }
}
