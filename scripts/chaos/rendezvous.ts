/** The same command with `--rendezvous` is started three times, each after a random delay. The three must form one run. */
import { seededRandom } from '../../src/util/random.ts'
import { freePort } from '../../test/support/free-port.ts'
import { Job } from '../../test/support/rendezvous.ts'
import type { Case } from './case.ts'

const TIMES = 20
const MOST_DELAY_MS = 300

export const RENDEZVOUS: Case = {
  number: 40,
  title: 'three processes race for one rendezvous',
  run: async (lab) => {
    const times = lab.times ?? TIMES
    const random = seededRandom(lab.seed, 'delays')
    const words = ['start', '--rendezvous', `localhost:${await freePort()}`, '--no-http']
    let oneRun = 0
    for (let time = 0; time < times; time++) {
      const job = new Job()
      const delaysMs = [0, 1, 2].map(() => random.uniform() * MOST_DELAY_MS)
      const peers = await job.start(words, delaysMs).catch(console.error)
      lab.injected++
      if (new Set(peers?.map(({ run }) => run)).size === 1) oneRun++
      await job.remove()
    }
    lab.check(`one run each time, of ${times}`, oneRun === times, oneRun)
  },
}
