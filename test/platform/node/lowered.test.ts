import assert from 'node:assert/strict'
import { stripTypeScriptTypes } from 'node:module'
import { test } from 'node:test'
import { lowered } from '../../../src/platform/node/modules/lowered.ts'

/** What the source exports. Lowering must keep its lines. */
async function exportsOf(source: string): Promise<object> {
  const code = stripTypeScriptTypes(lowered(source))
  assert.equal(code.split('\n').length, source.split('\n').length)
  return { ...(await import(`data:text/javascript,${encodeURIComponent(code)}`)) }
}

test('enums get the values and reverse names that TypeScript gives them', async () => {
  const source = `
    const size = (a: number, b: number) => a * b
    declare enum Ambient { A }
    export enum Move { Left, Right = 5, Up, /* Down, } */ default }
    export const enum Bits {
      One = 1 << 0, // enum Not { Here }
      Two = One << 1,
      Both = Bits.One | Two,
      Große = size(2, 4),
    }
    export enum Word { 'a, b' = "}", Url = 'http://x', Same = Url }
    export enum Empty {}
    export const text: string = 'enum Kept { A }'`
  assert.deepEqual(await exportsOf(source), {
    Move: { Left: 0, Right: 5, Up: 6, default: 7, 0: 'Left', 5: 'Right', 6: 'Up', 7: 'default' },
    Bits: { One: 1, Two: 2, Both: 3, Große: 8, 1: 'One', 2: 'Two', 3: 'Both', 8: 'Große' },
    Word: { 'a, b': '}', Url: 'http://x', Same: 'http://x' },
    Empty: {},
    text: 'enum Kept { A }',
  })
})

test('parameter properties are assigned before the body, and after the call of super', async () => {
  const source = `
    class Base { constructor(public readonly size: number, plain = 0, readonly = 1) {} }
    class Grid extends Base {
      twice: number
      constructor(
        private cells: Map<string, readonly number[]> | null = null,
        /** ) */ protected options = { a: [1, 2] },
        readonly name?: string,
      ) {
        const size = 3
        super(Math.max(size, 1))
        this.twice = 2 * this.options.a[1]
      }
    }
    export const grid = { ...new Grid(undefined, undefined, 'n') }`
  assert.deepEqual(await exportsOf(source), { grid: { size: 3, cells: null, options: { a: [1, 2] }, name: 'n', twice: 4 } })
})
