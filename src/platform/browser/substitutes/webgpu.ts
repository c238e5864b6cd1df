/** Browser substitute that throws. A tab never asks for this engine, whose calls must block on a second thread. */
export function createGpuEngine(): never {
  throw new Error('A tab trains on the CPU.')
}
