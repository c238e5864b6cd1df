/** `grapevine pause` and `grapevine resume`. A paused daemon does not train, but keeps averaging and serving other peers. */
import { askDaemon } from '../../platform/node/control.ts'
import { findDaemon } from '../../platform/node/data-folder.ts'
import { type AddCommand, examples } from '../command.ts'
import { DONE } from '../exit.ts'

export const addPause: AddCommand = (program, context, finish) =>
  addSwitch(program, context, finish, 'pause', "Pause a daemon's training; it keeps averaging.", 'paused')

export const addResume: AddCommand = (program, context, finish) =>
  addSwitch(program, context, finish, 'resume', 'Resume the training of a paused daemon.', 'resumed')

function addSwitch(
  program: Parameters<AddCommand>[0],
  { io }: Parameters<AddCommand>[1],
  finish: Parameters<AddCommand>[2],
  name: 'pause' | 'resume',
  description: string,
  done: string,
): void {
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
    finish(DONE)
  })
}
