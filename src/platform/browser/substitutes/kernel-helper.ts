/** A tab learns on one thread; nobody asks for a second. */
import { GrapevineError } from '../../../util/errors.ts'

export class Helper {
  constructor() {
    throw new GrapevineError('no_threads', 'local', 'A browser tab learns on one thread.')
  }
}
