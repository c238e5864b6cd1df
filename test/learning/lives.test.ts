import { test } from 'node:test'
import { checkLife, drawLife } from '../support/lives.ts'

for (let seed = 0; seed < 100; seed++) test(`the drawn history ${seed}`, async () => void (await checkLife(drawLife(seed))))
