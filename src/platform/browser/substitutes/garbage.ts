/** Browser substitute that does nothing, because a page cannot trigger garbage collection. */
export class Garbage {
  add(_bytes: number): void {}
}

export function markSeldom(): void {}
