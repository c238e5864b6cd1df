/** A tab learns on one thread; nobody asks for more. */
import { GrapevineError } from '../../../util/errors.ts'

export class Helpers {
  constructor() {
    throw new GrapevineError('no_threads', 'local', 'A browser tab learns on one thread.')
  }
}
