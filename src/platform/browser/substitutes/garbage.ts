/** A page cannot ask for its garbage to be collected. */
export class Garbage {
  add(_bytes: number): void {}
}

export function markSeldom(): void {}
