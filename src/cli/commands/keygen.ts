/** `grapevine keygen`: creates the key of a private swarm. Only peers that have the key file can connect to the swarm's peers. */
import { systemRandom } from '../../platform/node/random.ts'
import { writeNewFile } from '../../platform/node/system/new-file.ts'
import { programOf, withProgram } from '../../session/program-words.ts'
import { encodeSwarmKey } from '../../store/formats/swarm-key.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { commandLine } from '../../util/shell/command.ts'
import { SWARM_KEY_BYTES } from '../../wire/limits.ts'
import { type AddCommand, examples } from '../command.ts'

export const addKeygen: AddCommand = (program, { io }) => {
  const command = program
    .command('keygen')
    .description('Generate the key of a private swarm, for --swarm-key.')
    .argument('[file]', 'where to write it, readable by you only', 'swarm.key')
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine keygen', 'grapevine start --lan --swarm-key swarm.key'))
  command.action(async (file: string, { json }: { json?: boolean }) => {
    const words = Uint32Array.from({ length: SWARM_KEY_BYTES / 4 }, () => systemRandom.uint32())
    const { isPrivate } = await writeNew(file, encodeSwarmKey(new Uint8Array(words.buffer)))
    if (!isPrivate)
      io.err.write(
        `warning: ${file} could not be restricted to you, so whoever may read its folder can read it; move it into your user folder.\n`,
      )
    const start = withProgram(`then: ${commandLine(['start'], { lan: true, 'swarm-key': file })}`, programOf(io))
    const text = `wrote ${file}; copy it to every machine of the swarm, ${start}`
    io.out.write(json ? `${JSON.stringify({ file })}\n` : `${text}\n`)
  })
}

/** Writes the key file. It never overwrites an existing one, because access to that key's swarm would be lost. */
async function writeNew(path: string, bytes: Uint8Array): ReturnType<typeof writeNewFile> {
  try {
    return await writeNewFile(path, bytes, true)
  } catch (error) {
    const exists = error instanceof Error && 'code' in error && error.code === 'EEXIST'
    const reason = messageOf(error)
    const message = exists
      ? `${path} exists already and is not written over; give the new key another name, as in grapevine keygen other.key.`
      : `The key could not be written to ${path}: ${reason}.`
    throw new GrapevineError('keygen', 'local', message, { path })
  }
}
