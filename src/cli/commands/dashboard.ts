/** `grapevine dashboard [FOLDER]`: serves the dashboard of a run on loopback until Ctrl-C, whether or not the run is still training. */
import { resolve } from 'node:path'
import type { Dashboard } from '../../daemon/dashboard.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type AddCommand, examples } from '../command.ts'

export const addDashboard: AddCommand = (program, { io }) => {
  const command = program
    .command('dashboard')
    .description("Open a run's dashboard, also after the run has ended.")
    .argument('[folder]', 'a data folder (that of the latest run)')
    .option('--data-dir <folder>', 'the same as naming the folder')
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine dashboard', 'grapevine dashboard ./night'))
  command.action(async (named: string | undefined, { dataDir, json }: { dataDir?: string; json?: boolean }) => {
    const [{ listRuns }, { viewRun }, { serveDashboard }, { newToken }, { askDaemon }] = await Promise.all([
      import('../runs/listing.ts'),
      import('../pages/run-view.ts'),
      import('../../observe/dashboard/server.ts'),
      import('../../observe/dashboard/guard.ts'),
      import('../../platform/node/control.ts'),
    ])
    const folder = named ?? dataDir ?? (await listRuns([])).runs[0]?.folder
    if (folder === undefined)
      throw new GrapevineError('no_run', 'local', 'There is no run in the default folders or in this one; name a data folder.')
    const leaving = new AbortController()
    const left = new Promise((done) => leaving.signal.addEventListener('abort', done))
    const release = io.onLeave(() => leaving.abort())
    try {
      const view = await viewRun(resolve(folder), folder, io, leaving.signal)
      const own = (await askDaemon(resolve(folder), 'dashboard').catch(() => null)) as Dashboard | null
      const dashboard = await serveDashboard(view, { host: '127.0.0.1', port: 0 }, newToken(), true)
      const { url } = dashboard
      const ofPeer = own === null ? '' : `The running peer has its own page, with buttons, at ${own.url}\n`
      const text = `The dashboard of ${folder} is at ${url} until Ctrl-C.\n${ofPeer}`
      io.out.write(json ? `${JSON.stringify({ url, folder: resolve(folder), peerUrl: own?.url ?? null })}\n` : text)
      await left
      await dashboard.close()
    } finally {
      leaving.abort()
      release()
    }
  })
}
