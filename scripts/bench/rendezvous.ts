/**
 * `npm run bench -- rendezvous [--times N] [--seed S]`: starts the same command three times with `--rendezvous`, each after a random delay of up to
 * 0.3 s, and counts how often they make one run of three. Prints JSON; exits with code 1 where they did not.
 */
import { parseArgs } from 'node:util'
import { seededRandom } from '../../src/util/random.ts'
import { freePort } from '../../test/support/free-port.ts'
import { Job } from '../../test/support/rendezvous.ts'
import { numberOf } from '../usage.ts'

const MOST_DELAY_MS = 300

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({ args, options: { times: { type: 'string', default: '20' }, seed: { type: 'string', default: '1' } } })
  const times = numberOf(values, 'times')
  const random = seededRandom(numberOf(values, 'seed'), 'delays')
  const words = ['start', '--rendezvous', `localhost:${await freePort()}`, '--no-http']
  let oneRun = 0
  for (let time = 0; time < times; time++) {
    const job = new Job()
    const delaysMs = [0, 1, 2].map(() => random.uniform() * MOST_DELAY_MS)
    const peers = await job.start(words, delaysMs).catch(console.error)
    if (new Set(peers?.map(({ run }) => run)).size === 1) oneRun++
    await job.remove()
  }
  console.log(JSON.stringify({ times, oneRun }))
  if (oneRun < times) process.exitCode = 1
}
