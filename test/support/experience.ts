/** Small formats of shared experience, one of each kind, and an offer in each. */
import type { ExperienceFormat, RolloutFormat, SharedExperience, TransitionFormat } from '../../src/ports/experience.ts'
import { encodeExperienceResponse } from '../../src/wire/experience.ts'
import { RUN_PREFIX_BYTES } from '../../src/wire/frame.ts'

export const TRANSITIONS: TransitionFormat = { kind: 'transitions', observationSize: 2, actions: 3 }
/** Two floats, and a stack of two frames of four values. */
export const PACKED_TRANSITIONS: TransitionFormat = {
  ...TRANSITIONS,
  observationSize: 10,
  packing: { plainSize: 2, parts: [{ planes: 2, length: 4 }], transitionBytes: 48 },
}
export const ROLLOUT: RolloutFormat = { kind: 'rollout', steps: 2, environments: 2, observationSize: 2, actions: 3, actionWidth: 1 }
export const CONTINUOUS_ROLLOUT: RolloutFormat = { ...ROLLOUT, actions: null, actionWidth: 2 }
/** Two choices, of 2 and of 3, and a number; with masks. */
export const COMPOSITE_ROLLOUT: RolloutFormat = { ...ROLLOUT, actions: null, actionWidth: 3, choices: [2, 3], masked: true }
export const MASKED_TRANSITIONS: TransitionFormat = { ...TRANSITIONS, masked: true }
export const MASKED_ROLLOUT: RolloutFormat = { ...ROLLOUT, masked: true }

export function exampleExperience(format: ExperienceFormat): SharedExperience {
  if (format.kind === 'transitions') {
    const none = new Uint8Array(0)
    // Two frames of bytes, and one of floats.
    const pools = [Uint8Array.of(0, 1, 2, 255, 4, 5, 6, 7), none, none, none, new Uint8Array(Float32Array.of(0.5, 1, 2, 3).buffer)]
    return {
      kind: 'transitions',
      ...(format.packing && { parts: [{ references: Int32Array.of(1, 1, 1, 9, 1, 9, 9, 5), pools }] }),
      observations: Float32Array.of(0.5, -1, 2, 3),
      nextObservations: Float32Array.of(1, 1.5, 2, 3),
      actions: Int32Array.of(2, 0),
      rewards: Float32Array.of(1, -2.5),
      discounts: Float32Array.of(0.75, 0),
      tdErrors: Float32Array.of(0.25, 0),
      ...(format.masked ? { nextMasks: Uint8Array.of(0, 0, 1, 1, 1, 0) } : {}),
    }
  }
  return {
    kind: 'rollout',
    observations: Float32Array.of(1, 2, 3, 4, 5, 6, 7, 8),
    lastObservations: Float32Array.of(9, 10, 11, 12),
    actions: exampleActions(format),
    logProbs: Float32Array.of(-1, -0.5, 0, -2),
    rewards: Float32Array.of(0, 1, 2, -3),
    terminated: Uint8Array.of(0, 0, 1, 0),
    truncated: Uint8Array.of(0, 1, 0, 0),
    finalObservations: Float32Array.of(13, 14),
    ...(format.masked ? { masks: exampleMasks(format) } : {}),
  }
}

/** Of a mask the first flags are those of the first choice. */
function exampleMasks({ actions }: RolloutFormat): Uint8Array {
  if (actions !== null) return Uint8Array.of(1, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 0)
  return Uint8Array.of(0, 1, 0, 0, 1, 1, 1, 1, 1, 1, 1, 0, 0, 1, 0, 1, 1, 1, 0, 0)
}

function exampleActions({ actions, choices }: RolloutFormat): Int32Array | Float32Array {
  if (actions !== null) return Int32Array.of(0, 1, 2, 0)
  return choices === undefined ? Float32Array.of(1, -1, 0, 0.5, 2, 3, 4, 5) : Float32Array.of(1, 2, 0.5, 0, 0, -9, 0, 1, 0, 1, 0, 1)
}

/** An answer that brings `experience`, or the example. */
export function exampleOffer(format: ExperienceFormat, experience = exampleExperience(format)): Uint8Array {
  const number = { incarnation: 7, sequence: 8 }
  return encodeExperienceResponse({ kind: 'experience', runPrefix: new Uint8Array(RUN_PREFIX_BYTES), number, experience }, format)
}
