/** Continues lives.test.ts. In one file, all histories would come close to the time limit of a file. */
import { test } from 'node:test'
import { checkLife, drawLife } from '../support/lives.ts'

for (let seed = 100; seed < 200; seed++) test(`the drawn history ${seed}`, async () => void (await checkLife(drawLife(seed))))
