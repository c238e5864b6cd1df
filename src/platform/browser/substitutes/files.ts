/** Browser substitute for Node's file and path functions. A tab cannot read local files, so an attempt throws `no_files` with the path. */
import { GrapevineError } from '../../../util/errors.ts'

function none(path: unknown): never {
  throw new GrapevineError('no_files', 'local', `${path} is a file, and a browser tab reads none; join this run with grapevine join.`)
}

export const readFileSync = none
export const statSync = none
export const existsSync = () => false
export const resolve = none
export const isAbsolute = (path: string) => path.startsWith('/')
export const basename = (path: string) => path.split('/').at(-1) ?? path
