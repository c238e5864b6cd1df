/** Replaces envs/host/life/single.ts. A browser has only built-in environments, which may have any number of instances. */
export function declaredSingle(): null {
  return null
}
