/**
 * Browser substitute for the kernels' helper threads. A tab trains on one thread, so the constructor is never expected to run, and throws.
 */
import { GrapevineError } from '../../../util/errors.ts'

export class Helpers {
  constructor() {
    throw new GrapevineError('no_threads', 'local', 'A browser tab learns on one thread.')
  }
}
