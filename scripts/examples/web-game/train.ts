/**
 * Trains a policy on a web game in headless Chromium, and then lets that policy play inside the page.
 * In a clone, run `npm run test:tools` once, and then `node scripts/examples/web-game/train.ts`. Ctrl-C ends it.
 */
import { once } from 'node:events'
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'
import { train } from 'grapevine-rl'
import type { Browser, Page } from 'playwright-core'
import { address, invitation, server } from './serve.ts'

type View = Record<'grape' | 'stone', { offset: number; height: number }>
type State = { view: View; score: number; isOver: boolean }
/** The hook of game.js. It exists only in the page, which is where `page.evaluate` runs its function. */
declare const game: { reset(seed?: number): State; tick(move: number): State; player(view: View): number }

const here = import.meta.dirname
const between = (low: number, high: number) => ({ kind: 'box', shape: [], low, high }) as const
const falling = { kind: 'dict', spaces: { offset: between(-1, 1), height: between(0, 1) } } as const

/** Opening a page is slow, and `train` also creates short-lived instances, so an instance that closes leaves its page to the next. */
const idlePages: Page[] = []

/** Each instance of the environment plays in a page of its own. */
async function harvest() {
  const page = idlePages.pop() ?? (await open('?paused'))
  let score = 0
  return {
    observationSpace: { kind: 'dict', spaces: { grape: falling, stone: falling } } as const,
    actionSpace: { kind: 'discrete', n: 3, start: -1 } as const,
    async reset({ seed }: { seed?: number }) {
      const state = await page.evaluate((seed) => game.reset(seed), seed)
      score = state.score
      return { observation: state.view }
    },
    async step(move: number) {
      const state = await page.evaluate((move) => game.tick(move), move)
      const reward = state.score - score
      score = state.score
      return { observation: state.view, reward, terminated: false, truncated: state.isOver }
    },
    close: () => idlePages.push(page),
  }
}

const stop = new AbortController()
const stopped = once(stop.signal, 'abort')
process.once('SIGINT', () => stop.abort())
process.on('SIGTERM', () => stop.abort())

const browser = await launch()
copyModule('policy.js')
try {
  const policy = await train(harvest, {
    steps: 4_000,
    nEnvs: 4,
    // Every step is a call to the browser. A short horizon and a high learning rate need fewer steps in this game.
    gamma: 0.8,
    learningRate: 3e-3,
    // The page measures the policy afterwards, which is much faster than evaluations through the browser.
    evalEvery: 0,
    restartEnvs: false,
    signal: stop.signal,
  })
  await policy.save(join(here, 'policy.safetensors'))
  stop.signal.throwIfAborted()
  await compareInPage()
  await browser.close()
  console.log(invitation)
  await stopped
} catch (error) {
  if (!stop.signal.aborted) throw error
} finally {
  server.close().closeAllConnections()
  await browser.close()
}

/** The page loads the saved file and plays whole rounds by itself. */
async function compareInPage(): Promise<void> {
  const page = await open('?policy')
  await page.getByText('The trained policy is playing').waitFor()
  const [policy, random] = await page.evaluate(() =>
    [game.player, () => Math.floor(Math.random() * 3) - 1].map((player) => {
      let sum = 0
      for (let round = 0; round < 100; round++) {
        let state = game.reset(round)
        while (!state.isOver) state = game.tick(player(state.view))
        sum += state.score
      }
      return (sum / 100).toFixed(1)
    }),
  )
  console.log(`Mean score of 100 rounds inside the page: policy ${policy}, random ${random}, of at most 10.`)
}

async function open(query: string): Promise<Page> {
  const page = await browser.newPage()
  await page.goto(`${address}/${query}`)
  return page
}

/** Copies a module of Grapevine, and those that it imports, into the folder `grapevine`, so that this folder is a whole web site. */
function copyModule(name: string, copied = new Set<string>()): void {
  if (copied.has(name)) return
  copied.add(name)
  const source = fileURLToPath(new URL(name, import.meta.resolve('grapevine-rl/policy')))
  cpSync(source, join(here, 'grapevine', name))
  for (const [, path] of readFileSync(source, 'utf8').matchAll(/(?:from|import)\s*\(?"(\.[^"]+\.js)"/g))
    copyModule(posix.join(posix.dirname(name), path!), copied)
}

function launch(): Promise<Browser> {
  const { chromium } = playwright()
  const places = process.env.CHROMIUM ? [process.env.CHROMIUM] : ['/usr/bin/chromium', chromium.executablePath()]
  const executablePath = places.find((path) => existsSync(path))
  if (executablePath === undefined)
    refuse(`There is no Chromium at ${places.join(' or ')}. Install it, or set CHROMIUM to the path of Chromium or Chrome.`)
  return chromium.launch({
    executablePath,
    args: [
      '--disable-gpu',
      '--disable-background-networking',
      '--no-proxy-server',
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    ],
    // By default Playwright closes the browser at a signal, while training still needs its pages.
    handleSIGINT: false,
    handleSIGTERM: false,
  })
}

/** A clone of Grapevine keeps playwright-core in test/node_modules. In your own project, a plain import can replace this function. */
function playwright(): typeof import('playwright-core') {
  const require = createRequire(import.meta.url)
  try {
    return require(require.resolve('playwright-core', { paths: [here, join(here, '../../../test')] }))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error
    refuse(
      'playwright-core is not installed. Run "npm run test:tools" in a clone of Grapevine, or "npm install playwright-core" elsewhere.',
    )
  }
}

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}
