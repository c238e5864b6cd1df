/** Ends a Python worker process. */
import { CLOSE_TIMEOUT_MS } from '../../host/life/limits.ts'
import { CLOSE_BEGIN_MS, INTERRUPT_AFTER_MS } from '../limits.ts'

/**
 * Ends a child process whose input is being closed. The child is interrupted, and is killed if it stays silent for too long. Call the
 * result's `alive` whenever the child sends output, and `ended` once the child has exited.
 */
export function endProcess(child: { kill(signal: NodeJS.Signals): unknown }, failed: boolean): { alive(): void; ended(): void } {
  const killAfter = (ms: number) => setTimeout(() => child.kill('SIGKILL'), ms)
  // On Windows every signal kills, so there the child interrupts itself when its input ends.
  const interrupt = setTimeout(() => process.platform === 'win32' || child.kill('SIGTERM'), failed ? 0 : INTERRUPT_AFTER_MS)
  let deadline = killAfter(CLOSE_BEGIN_MS + (failed ? 0 : CLOSE_TIMEOUT_MS))
  return {
    alive() {
      clearTimeout(deadline)
      deadline = killAfter(CLOSE_BEGIN_MS + CLOSE_TIMEOUT_MS)
    },
    ended() {
      clearTimeout(interrupt)
      clearTimeout(deadline)
    },
  }
}
