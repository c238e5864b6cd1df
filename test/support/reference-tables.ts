/** A network with tables in float64, one observation and one number at a time, written from the formulas and the names of the slices alone. */
import { layout } from '../../src/engines/layout/layout.ts'
import type { LayerSpec, NetworkSpec, PartSpec } from '../../src/ports/model.ts'

const relu = (values: readonly number[]) => values.map((value) => Math.max(0, value))
const plus = (a: readonly number[], b: ArrayLike<number>) => a.map((value, i) => value + b[i]!)

/** Returns a function from parameters and an observation to the outputs of the heads. Hidden layers are dense with tanh or ReLU. */
export function tableReference(spec: NetworkSpec) {
  const slices = new Map(layout(spec).slices.map((slice) => [slice.name, slice]))
  return (parameters: Float64Array, observation: readonly number[]): Map<string, number[]> => {
    const weights = (name: string) => parameters.subarray(slices.get(name)!.offset).subarray(0, slices.get(name)!.length)
    const dense = (name: string, x: readonly number[]) => {
      const [kernel, bias] = [weights(`${name}/kernel`), weights(`${name}/bias`)]
      const sums: number[] = []
      for (let unit = 0; unit < bias.length; unit++) {
        let sum = bias[unit]!
        for (let i = 0; i < x.length; i++) sum += x[i]! * kernel[i * bias.length + unit]!
        sums.push(sum)
      }
      return sums
    }
    const chain = (prefix: string, layers: readonly LayerSpec[], input: number[]) =>
      layers.reduce((x, layer, i) => {
        const sums = dense(`${prefix}dense${i + 1}`, x)
        return 'activation' in layer && layer.activation === 'tanh' ? sums.map(Math.tanh) : relu(sums)
      }, input)
    const action = observation.slice(-spec.parts!.at(-1)!.shape[0]!)
    const rowsOf = ({ name, shape: [rows = 0, width = 0], table }: PartSpec, values: number[]) => {
      const { units, isSequence, actions: { start = 0, count = 0, stride = 0, size = 0 } = {} } = table!
      const all = Array.from({ length: rows }, (_, i) => values.slice(i * width, (i + 1) * width))
      return (isSequence ? all.filter((row) => row.pop() === 1) : all).map((row, i) => {
        const own = Array.from({ length: size }, (_, k) => (i < count ? action[start + i * stride + k]! : 0))
        const first = dense(`part/${name}/dense1`, [...row, ...own])
        return dense(`part/${name}/dense2`, relu(isSequence ? first : plus(first, weights(`part/${name}/places`).subarray(i * units))))
      })
    }
    const left = [...observation]
    const tables = new Map<string, number[][]>()
    const joined = spec.parts!.flatMap((part) => {
      const values = left.splice(0, part.shape[0]! * (part.shape[1] ?? 1))
      if (part.table === undefined) return values
      const rows = rowsOf(part, values)
      tables.set(part.name, rows)
      const columns = Array.from({ length: part.table.units }, (_, unit) => relu(rows.map((row) => row[unit]!)))
      return [
        ...columns.map((column) => column.reduce((sum, value) => sum + value / rows.length, 0)),
        ...columns.map((column) => Math.max(0, ...column)),
        ...(part.table.isSequence ? [Math.log(1 + rows.length) / 2] : []),
      ]
    })
    const top = chain('', spec.torso, joined)
    return new Map(
      spec.heads.map(({ name, layers, rows = [] }) => {
        const hidden = chain(`${name}/`, layers, top)
        const output = dense(name, hidden)
        for (const [k, { table, start, count, stride }] of rows.entries()) {
          const context = dense(`${name}/rows${k + 1}/context`, hidden)
          for (const [i, row] of tables.get(table)!.slice(0, count).entries())
            for (const [j, value] of dense(`${name}/rows${k + 1}`, relu(plus(row, context))).entries())
              output[start + i * stride + j]! += value
        }
        return [name, output]
      }),
    )
  }
}
