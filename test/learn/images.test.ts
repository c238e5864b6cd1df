/** How each part of an observation is read: images in every encoding, and the boards, tables and windows that look like them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { describedVector } from '../../src/envs/rehearsal/fit/described.ts'
import { record } from '../../src/envs/rehearsal/recording.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { imagesIn } from '../../src/learn/defaults/images.ts'
import type { Task } from '../../src/learn/task.ts'
import type { TaskPlan } from '../../src/learn/task-plan.ts'
import { stagesOf } from '../../src/policies/observing.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { observationText } from '../../src/settings/observation-text.ts'
import { seededRandom } from '../../src/util/random.ts'
import { product } from '../../src/util/shapes.ts'
import { findingsOf } from '../support/rehearsal.ts'
import { planOverPreset } from '../support/task-plan.ts'

const OPEN = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY] as const
const BYTES = [0, 255] as const
const UNIT = [0, 1] as const
const EPISODE_STEPS = 10

/** `value` gets an element's indices, the step, and a random number from 0 to 1. */
interface Sensor {
  readonly shape: readonly number[]
  readonly bounds: readonly [number, number]
  value(at: readonly number[], step: number, noise: number): number
}

interface Pixel {
  readonly isObject: boolean
  readonly channel: number
  readonly noise: number
  readonly row: number
  readonly step: number
}

/** A square of 3 x 3 pixels drifts through an image. `axes` has a letter for each axis: frames, channels, height and width. */
function camera(axes: string, shape: readonly number[], bounds: Sensor['bounds'], shade: (pixel: Pixel) => number): Sensor {
  const [f, c, h, w] = [...'fchw'].map((letter) => axes.indexOf(letter)) as [number, number, number, number]
  return {
    shape,
    bounds,
    value(at, now, noise) {
      const step = Math.max(now - (now % EPISODE_STEPS), now - (f < 0 ? 0 : shape[f]! - 1 - at[f]!))
      const covers = (axis: number, place: number) => Math.abs(at[axis]! - 1 - (place % (shape[axis]! - 2))) <= 1
      return shade({ isObject: covers(h, step >> 1) && covers(w, step), channel: at[c] ?? 0, noise, row: at[h]!, step })
    },
  }
}

const on =
  (background: number, object: number, grain = 0) =>
  (pixel: Pixel) =>
    (pixel.isObject ? object : background) + grain * pixel.noise
const depth = (hole: number) => (pixel: Pixel) => (pixel.noise < 0.05 ? hole : on(4000, 3800)(pixel))
const rgba = (pixel: Pixel) => (pixel.channel === 3 ? 255 : on(20, 220)(pixel))
const rgbd = (pixel: Pixel) => (pixel.channel === 3 ? on(4000, 1500) : on(0.25, 0.75))(pixel)
let registered = 0

function environmentOf(given: Sensor | Readonly<Record<string, Sensor>>): string {
  const id = `Sensors${registered++}-v0`
  const each = <T>(of: (sensor: Sensor) => T) =>
    'shape' in given ? of(given as Sensor) : Object.fromEntries(Object.entries(given).map(([name, sensor]) => [name, of(sensor)]))
  const spaces = each(({ shape, bounds: [low, high] }) => ({ kind: 'box', shape, low, high }))
  registerEnv(id, () => {
    let [step, random] = [0, seededRandom(1)]
    const read = ({ shape, value }: Sensor) => {
      const [values, at] = [new Float32Array(product(shape)), shape.map(() => 0)]
      for (let i = 0; i < values.length; i++) {
        values[i] = value(at, step, random.uniform())
        for (let axis = at.length - 1; axis >= 0 && ++at[axis]! === shape[axis]; axis--) at[axis] = 0
      }
      return values
    }
    return {
      observationSpace: 'shape' in given ? spaces : { kind: 'dict', spaces },
      actionSpace: { kind: 'discrete', n: 2 },
      reset({ seed }: { seed?: number } = {}) {
        if (seed !== undefined) [step, random] = [0, seededRandom(1)]
        return { observation: each(read), info: {} }
      },
      step: () => ({ reward: 0, terminated: ++step % EPISODE_STEPS === 0, truncated: false, observation: each(read), info: {} }),
    } as unknown as Environment
  })
  return id
}

function planner(sensors: Parameters<typeof environmentOf>[0]) {
  const environment = environmentOf(sensors)
  const survey = findingsOf(environment)
  const plan = (more: Partial<Task> = {}) =>
    planOverPreset({ algorithm: 'ppo', environment, environmentOptions: {}, hyperparameters: {}, survey, ...more })
  const text = ({ wrappers }: TaskPlan = plan()) =>
    observationText(wrapVector(describedVector(environment, {}), wrappers).observationSpace, wrappers)
  return { environment, plan, text }
}

/** The first `steps` observations after the wrappers, which train. */
function played(environment: string, wrappers: TaskPlan['wrappers'], steps: number, warn = (_: string) => {}): Float32Array[] {
  const vector = wrapVector(makeVectorEnv(environment, 1), wrappers, [], { warn })
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  return Array.from({ length: steps }, (_, step) => {
    if (step > 0) vector.step(Int32Array.of(0), out)
    return out.observations.slice()
  })
}

const STACKED = '4 frames stacked'
const OWN = '4 frames from the environment'

const IMAGES: readonly (readonly [string, Sensor, string | RegExp])[] = [
  ['white on black', camera('hwc', [12, 12, 1], BYTES, on(0, 255)), `12 x 12 x 1, centred on 0 and divided by 255, ${STACKED}`],
  ['black on white', camera('hw', [12, 12], BYTES, on(255, 0)), `12 x 12 x 1, centred on 255 and divided by 255, ${STACKED}`],
  ['low contrast', camera('hw', [12, 12], BYTES, on(120, 140)), `12 x 12 x 1, centred on 120 and divided by 20, ${STACKED}`],
  [
    '0 to 1 in a space of bytes',
    camera('hw', [16, 16], BYTES, on(0.25, 0.75)),
    `16 x 16 x 1, centred on 0.25 and divided by 0.5, ${STACKED}`,
  ],
  ['a mask', camera('hwc', [12, 12, 1], UNIT, on(0, 1)), `12 x 12 x 1, centred on 0 and divided by 1, ${STACKED}`],
  ['a mask in a space of bytes', camera('hw', [12, 12], BYTES, on(0, 1)), `12 x 12 x 1, centred on 0 and divided by 1, ${STACKED}`],
  [
    'floats on noise',
    camera('hw', [16, 16], UNIT, on(0, 0.6, 0.4)),
    /^16 x 16 x 1, centred on 0.(19|20)\d and divided by 0.[78]\d*, 4 frames stacked$/,
  ],
  ['wide, unbounded depth', camera('hw', [24, 64], OPEN, on(4000, 1500)), `24 x 64 x 1, centred on 4000 and divided by 2500, ${STACKED}`],
  ['colour first', camera('chw', [3, 12, 20], [-1, 1], on(-1, 1)), `12 x 20 x 3, centred on -1 and divided by 2, ${STACKED}`],
  ['RGBA', camera('hwc', [12, 12, 4], BYTES, rgba), `12 x 12 x 4, centred on [20 20 20 255] and divided by [200 200 200 255], ${STACKED}`],
  [
    'RGB-D first',
    camera('chw', [4, 12, 12], OPEN, rgbd),
    `12 x 12 x 4, centred on [0.25 0.25 0.25 4000] and divided by [0.5 0.5 0.5 2500], ${STACKED}`,
  ],
  ['frames', camera('fhw', [4, 12, 16], BYTES, on(90, 250)), `12 x 16 x 1, centred on 90 and divided by 160, ${OWN}`],
  ['frames last', camera('hwf', [12, 12, 4], UNIT, on(1, 0)), `12 x 12 x 1, centred on 1 and divided by 1, ${OWN}`],
  ['colour frames', camera('fhwc', [4, 12, 12, 3], BYTES, on(90, 250)), `12 x 12 x 3, centred on 90 and divided by 160, ${OWN}`],
  ['frames of planes', camera('fchw', [4, 3, 12, 12], OPEN, on(0.5, 2)), `12 x 12 x 3, centred on 0.5 and divided by 1.5, ${OWN}`],
  ...[0, Number.POSITIVE_INFINITY, Number.NaN].map(
    (hole) =>
      [
        `holes of ${hole}`,
        camera('hw', [24, 24], OPEN, depth(hole)),
        `24 x 24 x 1, centred on 4000 and divided by 200, holes filled, ${STACKED}`,
      ] as const,
  ),
  ...[65_535, -1].map(
    (mark) =>
      [
        `invalid pixels of ${mark}`,
        camera('hw', [24, 24], OPEN, depth(mark)),
        `24 x 24 x 1, centred on 4000 and divided by 200, ${STACKED}`,
      ] as const,
  ),
  [
    'a bright object on faint noise, which marks nothing',
    camera('hw', [16, 16], UNIT, (pixel) => (pixel.isObject ? 1 : pixel.noise / 50)),
    /divided by 0.99\d*, 4 frames stacked$/,
  ],
  [
    'a red object on a few levels of noise',
    camera(
      'hwc',
      [16, 16, 3],
      UNIT,
      ({ isObject, channel, noise }) => (isObject && channel === 0 ? 230 : 90 + Math.floor(6 * noise)) / 255,
    ),
    /^16 x 16 x 3, .*4 frames stacked$/,
  ],
  [
    'an object before an infinite sky',
    camera('hw', [16, 16], OPEN, (pixel) => (pixel.isObject ? 2.5 : OPEN[1])),
    `16 x 16 x 1, centred on 0 and divided by 2.5, ${STACKED}`,
  ],
  [
    'black on noise, which is no hole',
    camera('hw', [16, 16], UNIT, (pixel) => (pixel.isObject ? 0 : 0.5 + pixel.noise / 10)),
    /by 0.5\d*, 4 frames stacked$/,
  ],
  [
    'one pixel',
    { shape: [24, 40], bounds: OPEN, value: ([row, column], step) => (row === 5 && column === step % 40 ? 3 : 7) },
    `24 x 40 x 1, centred on 7 and divided by 4, ${STACKED}`,
  ],
  [
    'a scrolling stripe',
    { shape: [16, 48], bounds: UNIT, value: ([, column], step, noise) => Number((column! + step) % 48 < 3) + noise / 20 },
    /^16 x 48 x 1, .*stacked$/,
  ],
  [
    'bytes of noise',
    camera('hw', [12, 12], BYTES, ({ noise }) => Math.floor(256 * noise)),
    /^12 x 12 x 1, centred on 1[23]\d and divided by 255$/,
  ],
  ['blank bytes', camera('hw', [12, 12], BYTES, on(0, 0)), `12 x 12 x 1, centred on 0 and divided by 255, ${STACKED}`],
]

for (const [name, sensor, expected] of IMAGES)
  test(`an image is recognised and measured: ${name}`, () => {
    const { plan, text } = planner(sensor)
    for (const algorithm of ['ppo', 'apex']) {
      const planned = plan({ algorithm })
      const said = text(planned)?.replace('image of ', '') ?? ''
      if (typeof expected === 'string') assert.equal(said, expected)
      else assert.match(said, expected)
      assert.equal(planned.network.torso[0]!.kind, 'conv')
      assert.ok(!planned.wrappers.some(({ id }) => ['scalePictures', 'grid', 'normaliseObservations'].includes(id)))
    }
  })

const WALKS = Array.from({ length: 17 }, (_, series) => {
  let [random, sum] = [seededRandom(series), 0]
  return Array.from({ length: 1_100 }, () => (sum += random.uniform() - 0.5))
})
const walk = (series: number, time: number) => WALKS[series]![time]!
const board = (shape: number[], bounds: Sensor['bounds'], value: Sensor['value']): Sensor => ({ shape, bounds, value })

const OTHERS: readonly (readonly [string, Sensor, string | undefined])[] = [
  [
    'a maze with a walker',
    board([15, 15, 2], UNIT, ([y, x, c], step) => Number(c ? y === 1 && x === step % 15 : y! % 7 > 4 || x! % 7 > 4)),
    'grid of 15 x 15 x 2',
  ],
  ['rooms of codes in bytes', board([16, 16, 3], BYTES, ([y, x], step) => ((y! >> 2) + ((x! + step) >> 2)) % 5), 'grid of 16 x 16 x 3'],
  ['a small board with a block', camera('hwc', [10, 10, 4], UNIT, on(0, 1)), 'grid of 10 x 10 x 4'],
  ['a large board of stones', board([40, 40], [-1, 1], (_, __, noise) => Math.floor(3 * noise) - 1), 'grid of 40 x 40 x 1'],
  ['a table of noise', board([48, 40], OPEN, (_, __, noise) => noise), 'table of 48 x 40'],
  [
    'sorted rows with columns in other units',
    board([32, 16], OPEN, ([y, x], _, noise) => (y! + noise) * 10 ** ((x! * 7) % 4)),
    'table of 32 x 16',
  ],
  ['a padded table', board([32, 16], OPEN, ([y], step, noise) => (y! < 5 + ((step * 7) % 20) ? noise : 0)), 'table of 32 x 16'],
  [
    'a window of prices in one market',
    board([24, 16], OPEN, ([y, x], step) => 100 + 10 * ((x! * 7) % 5) + 2 * walk(0, y! + step) + walk(x! + 1, y! + step)),
    undefined,
  ],
]

for (const [name, sensor, expected] of OTHERS)
  test(`what looks like an image is none: ${name}`, () => {
    const { plan, text } = planner(sensor)
    assert.equal(text()?.replace('observation: ', ''), expected)
    assert.ok(!plan({ algorithm: 'apex' }).wrappers.some(({ id }) => id === 'image'))
  })

test('each part of a Dict is read in its own way, and a mask beside a board stays a board', () => {
  const { text } = planner({
    front: camera('chw', [3, 12, 12], BYTES, on(200, 0)),
    wrist: camera('fhw', [4, 12, 12], OPEN, on(2, 0.5)),
    joints: { shape: [3], bounds: OPEN, value: (_, __, noise) => noise },
    tiles: board([18, 18], [0, 9], (_, __, noise) => Math.floor(9 * noise)),
    piece: camera('hw', [18, 18], UNIT, on(0, 1)),
  })
  const parts = text()!.split('; ')
  assert.deepEqual(parts.slice(0, 2), [
    `front: image of 12 x 12 x 3, centred on 200 and divided by 200, ${STACKED}`,
    `wrist: image of 12 x 12 x 1, centred on 2 and divided by 1.5, ${OWN}`,
  ])
  assert.deepEqual(
    parts.slice(2).map((part) => part.split(',')[0]),
    ['joints: vector of 3', 'tiles: grid of 18 x 18 x 1', 'piece: grid of 18 x 18 x 1'],
  )
})

test('every order of axes gives the network and a trained policy the same values', () => {
  const shade = (pixel: Pixel) => (pixel.isObject ? 250 - 60 * pixel.channel : 10 * pixel.channel + pixel.row)
  const [first, ...others] = [
    camera('hwc', [12, 14, 3], BYTES, shade),
    camera('chw', [3, 12, 14], OPEN, shade),
    camera('fhwc', [4, 12, 14, 3], BYTES, shade),
    camera('fchw', [4, 3, 12, 14], BYTES, shade),
  ].map((sensor) => {
    const { environment, plan } = planner(sensor)
    const { wrappers, network } = plan({ algorithm: 'impala' })
    const replica = { environment: { id: environment, options: {} }, algorithm: 'impala', run: '', version: 1, steps: 1, returnMean: null }
    const stages = stagesOf(policyFacts({ ...replica, wrappers, network, normalisers: [] }).observe, product(sensor.shape))
    const seen = played(environment, wrappers, 6)
    assert.deepEqual(
      played(environment, [], 6).map((raw) => stages.reduce((x, stage) => stage.apply(x), raw).slice()),
      seen,
    )
    return seen
  })
  for (const seen of others) assert.deepEqual(seen, first)
})

test('a camera that was dark in the rehearsal gives no huge inputs later, and still tells shades apart', () => {
  for (const [bounds, dark] of [
    [BYTES, on(0, 0)],
    [BYTES, on(0, 3)],
    [OPEN, on(0, 0, 0.001)],
    [OPEN, on(0, 0.01)],
  ] as const) {
    const { wrappers } = planner(camera('hw', [36, 36], bounds, dark)).plan({ frameStack: 1, observationLayout: 'image' })
    const [bright] = played(environmentOf(camera('hw', [36, 36], bounds, on(200, 250))), wrappers, 1)
    const [background, object] = [bright!.at(-1)!, bright![0]!]
    assert.ok(object < 21 && object - background > 0.15, `${object} on ${background}`)
  }
})

test('a slow environment gets the same scale as a fast one', () => {
  const environment = environmentOf(camera('hw', [12, 12], OPEN, (pixel) => on(0, 1 + pixel.step, 0.3)(pixel)))
  let now = 0
  const [fast, slow] = [() => 0, () => (now += 60_000)].map((nowMs) => record(makeVectorEnv(environment, 1), { nowMs }))
  assert.ok(slow!.actions.length < fast!.actions.length / 2)
  assert.deepEqual(slow!.contents[0]!.pixels, fast!.contents[0]!.pixels)
})

test('where no step may be played, the first observation tells images from tables and boards', () => {
  const isImage = (sensor: Sensor) => {
    const vector = makeVectorEnv(environmentOf(sensor), 1)
    return imagesIn(vector.observationSpace, vector.actionSpace, record(vector, { nowMs: () => 0, steps: 0 }).contents).length > 0
  }
  // Stripes without an axis of channels could be the columns of a table.
  for (const [name, sensor] of IMAGES) assert.equal(isImage(sensor), name !== 'a scrolling stripe', name)
  for (const [name, sensor] of OTHERS) assert.ok(!isImage(sensor), name)
  assert.ok(isImage(board([12, 12, 1], UNIT, ([, column], _, noise) => Number(column! < 3) * 0.9 + noise / 10)))
})

test('a custom model, an entry of rl-zoo3 and a given network keep the scale of 0 to 1, and an initial policy keeps its own', () => {
  const { plan, text } = planner(camera('hwc', [12, 12, 4], BYTES, rgba))
  const unstacked = plan({ hasOwnModel: true })
  for (const planned of [unstacked, plan({ isEntry: true }), plan({ network: unstacked.network }), plan({ source: unstacked })])
    assert.equal(text(planned), 'image of 12 x 12 x 4, scaled to 0..1')
  const brighter = planner(camera('hwc', [12, 12, 4], BYTES, on(250, 100)))
  assert.equal(brighter.text(brighter.plan({ source: plan() })), text())
})

test('observationLayout decides what the values leave open, or is refused', () => {
  const noise = planner(board([12, 30], OPEN, (_, __, value) => value))
  assert.match(noise.text(noise.plan({ observationLayout: 'image' }))!, /^image of 12 x 30 x 1/)
  assert.throws(() => noise.plan({ observationLayout: 'image', survey: null }), /"observation" .* no finite bounds .*wrappers=image:part=0/)
  const smooth = planner(camera('hw', [12, 30], OPEN, on(0, 1, 0.1)))
  assert.match(smooth.text(smooth.plan({ observationLayout: 'table' }))!, /^table of 12 x 30/)
  assert.throws(() => planner(board([30], OPEN, () => 0)).plan({ observationLayout: 'image' }), /at least 4 x 4 pixels/)
})

test('values that are not finite are refused outside images, at the start and in training', () => {
  const table = (rows: number, isBroken: (step: number) => boolean) =>
    board([rows, 12], OPEN, ([y, x], step, noise) => (y === 1 && x === 1 && isBroken(step) ? Number.NaN : noise))
  assert.throws(
    () => planner({ time: board([1], OPEN, () => 0), jobs: table(20, (step) => step === 5) }).plan(),
    /NaN or infinity in "jobs".*observationLayout=image/,
  )
  assert.throws(() => played(environmentOf(table(8, () => true)), [], 1), /Element 13 .* is NaN/)
  assert.throws(() => played(environmentOf(table(20, (step) => step % 10 === 5)), [], 100), /NaN or infinity .* in 5 episodes/)
  const warnings: string[] = []
  played(environmentOf(table(20, (step) => step === 75)), [], 100, (finding) => warnings.push(finding))
  assert.equal(warnings.length, 1)
})
