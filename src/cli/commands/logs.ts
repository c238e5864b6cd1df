/** `grapevine logs [PEER]`: what the peers that were launched with --hosts have printed. */
import { type AddCommand, examples } from '../command.ts'
import { namedRuns, RUN_MEANS } from '../policies/saved.ts'

interface Flags {
  readonly dataDir?: string
  readonly run?: string
  readonly follow?: boolean
  readonly json?: boolean
}

export const addLogs: AddCommand = (program, { io }, finish) => {
  const command = program
    .command('logs')
    .description('Show the output of the peers that --hosts launched.')
    .argument('[peer]', 'a peer or a host (the last lines of all)')
    .option('--follow', 'keep printing, until they stop or Ctrl-C')
    .option('--data-dir <folder>', "the launcher's data folder (the default folder in use)")
    .option('--run <id>', RUN_MEANS)
    .option('--json', 'print one JSON object for each line')
    .addHelpText('after', examples('grapevine logs --data-dir ./run', 'grapevine logs b-2 --follow'))
  command.action(async (wanted: string | undefined, { dataDir, run, follow = false, json = false }: Flags) => {
    const [{ showLogs }, { runFolder }] = await Promise.all([import('../hosts/logs.ts'), import('../hosts/whole-run.ts')])
    const [at] = await namedRuns('logs', run === undefined ? await runFolder(dataDir ?? null, io) : dataDir, run, io.err)
    const leaving = new AbortController()
    const release = io.onLeave(() => leaving.abort())
    finish(await showLogs(at, { wanted, follow, json }, io, leaving.signal).finally(release))
  })
}
