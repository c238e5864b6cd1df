import assert from 'node:assert/strict'
import { test } from 'node:test'
import { csvLine } from '../../src/util/csv.ts'

test('what a spreadsheet would run stays text, and numbers stay numbers', () => {
  assert.equal(csvLine(['=1+1', '+A1', '-x', '@SUM(A1)', '-1+2', ' =1']), "'=1+1,'+A1,'-x,'@SUM(A1),'-1+2,' =1\n")
  assert.equal(csvLine([-1.5, '-3', '+2', -1e-7, '-.5', 'a=b', '']), '-1.5,-3,+2,-1e-7,-.5,a=b,\n')
})

test('separators, quotes and line ends stay inside their cell', () => {
  assert.equal(csvLine(['a,b', 'a;=1', '=A("x")', 'a\r=1']), '"a,b","a;=1","\'=A(""x"")","a\r=1"\n')
})
