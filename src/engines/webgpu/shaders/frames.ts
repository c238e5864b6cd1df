/** Decodes stored observations into a network's input. The buffer `F` has the numbers of `CodedRows.planes`, and then its pieces. */
import type { CodedRows } from '../../engine.ts'
import { type Count, elementwise, type Kernel, times } from './kernel.ts'
import type { Matrix } from './matrix.ts'

/** `selected` has each row's index among the stored ones. The program's second number is that of the stored rows. */
export function decodingKernels(parts: CodedRows['parts'], rows: Count, selected: Matrix, inputs: Matrix): Kernel[] {
  const allPlanes = parts.reduce((sum, { planes }) => sum + planes, 0)
  let before = 0
  return parts.map(({ from, planes, length, isInterleaved }) => {
    const [plane, place] = isInterleaved ? [`e % ${planes}`, `e / ${planes}`] : [`e / ${length}`, `e % ${length}`]
    const body = `let row = i / ${planes * length}; let e = i % ${planes * length};
      let entry = 3 * (u32(${selected.at('row', '0')}) * ${allPlanes} + ${before} + ${plane});
      let pieces = u32(number(1)) * ${3 * allPlanes}; let bytes = F[entry + 1]; let byte = (${place}) * bytes;
      var word = F[pieces + F[entry] + byte / 4];
      if (bytes < 4) { word = F[pieces + F[entry + 2] + extractBits(word, byte % 4 * 8, bytes * 8)]; }
      ${inputs.at('row', `${from} + e`)} = select(bitcast<f32>(word), 0, bytes == 0);`
    before += planes
    return elementwise(times(rows, planes * length), { body })
  })
}
