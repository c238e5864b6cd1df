/** `grapevine runs [FOLDER...]`: lists the runs that were trained on this machine. */

import { DONE, FAILURE } from '../../session/exit.ts'
import { type AddCommand, examples } from '../command.ts'

export const addRuns: AddCommand = (program, { io }, finish) => {
  const command = program
    .command('runs')
    .description('List runs with their environments, steps and returns.')
    .argument('[folder...]', 'data folders, or folders of such (those here and in ~/.grapevine)')
    .option('--data-dir <folder>', 'the same as naming the folder')
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine runs', 'grapevine runs ./experiments --json', 'grapevine eval --run 3f9a'))
  command.action(async (folders: readonly string[], { dataDir, json }: { dataDir?: string; json?: boolean }) => {
    const [{ listRuns }, { problemLine, runTable }] = await Promise.all([import('../runs/listing.ts'), import('../runs/texts.ts')])
    const paths = dataDir === undefined ? folders : [...folders, dataDir]
    const [{ withHosts }, { withTotals }, { missingHostsNote, tellProblems }] = await Promise.all([
      import('../hosts/runs.ts'),
      import('../runs/totals.ts'),
      import('../hosts/whole-run.ts'),
    ])
    const { runs: here, problems } = await listRuns(paths)
    const runs = await Promise.all(here.map(async (run) => withTotals(await withHosts(run, io))))
    const hosts = runs.flatMap((run) => run.hosts ?? [])
    const hostsNote = missingHostsNote(hosts)
    tellProblems(hosts, io)
    if (json === true) io.out.write(`${JSON.stringify({ runs, problems, ...hostsNote.json })}\n`)
    else if (runs.length > 0) io.out.write(`${runTable(runs).join('\n')}\n${hostsNote.text}`)
    else if (problems.length === 0)
      io.out.write('The default folders hold no run, and neither does this one; name a data folder, or train with grapevine start.\n')
    for (const problem of problems) io.err.write(`grapevine: ${problemLine(problem)}\n`)
    finish(runs.length === 0 && problems.length > 0 ? FAILURE : DONE)
  })
}
