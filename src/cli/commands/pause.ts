/** `grapevine pause` and `grapevine resume`. A paused daemon does not train, but keeps averaging and serving other peers. */
import { askDaemon } from '../../platform/node/control.ts'
import { findDaemon } from '../../platform/node/data-folder.ts'
import { type AddCommand, examples } from '../command.ts'

export const addPause = switchCommand('pause', "Pause a daemon's training; it keeps averaging.", 'paused')
export const addResume = switchCommand('resume', 'Resume the training of a paused daemon.', 'resumed')

function switchCommand(name: 'pause' | 'resume', description: string, done: string): AddCommand {
  return (program, { io }) => {
    const command = program
      .command(name)
      .description(description)
      .option('--data-dir <folder>', "the peer's data folder (the default folder in use)")
      .option('--json', 'print one JSON object')
      .addHelpText('after', examples(`grapevine ${name}`, `grapevine ${name} --data-dir ./peer-2`))
    command.action(async ({ dataDir, json }: { dataDir?: string; json?: boolean }) => {
      const folder = await findDaemon(dataDir ?? null)
      await askDaemon(folder, name)
      io.out.write(json ? `${JSON.stringify({ [done]: folder })}\n` : `${done} the daemon in ${folder}\n`)
    })
  }
}
