/** A process with all that it started, as `ps` shows them. */
import { execFileSync } from 'node:child_process'

interface Listed {
  readonly pid: number
  readonly parent: number
  readonly bytes: number
  readonly command: string
}

export function processTree(root: number): Listed[] {
  const lines = execFileSync('ps', ['-axo', 'pid=,ppid=,rss=,command='], { encoding: 'utf8' }).split('\n')
  const all = lines.flatMap((line) => {
    const [, pid, parent, kibibytes, command = ''] = /^\s*(\d+)\s+(\d+)\s+(\d+)\s(.*)/.exec(line) ?? []
    return pid === undefined ? [] : [{ pid: Number(pid), parent: Number(parent), bytes: 1_024 * Number(kibibytes), command }]
  })
  const tree = all.filter(({ pid }) => pid === root)
  for (const { pid } of tree) tree.push(...all.filter(({ parent }) => parent === pid))
  return tree
}

/** Shared pages count in each process. */
export function residentBytes(root: number): number {
  return processTree(root).reduce((sum, { bytes }) => sum + bytes, 0)
}
