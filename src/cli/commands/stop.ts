/**
 * `grapevine stop`: asks the daemon of a data folder to stop, and waits until it has exited. With --all, it also stops the peers that the
 * daemon launched with --hosts. With --host, it stops only the peers on the named hosts.
 */
import { Option } from 'commander'
import type { HostEvent } from '../../observe/events.ts'
import { terminalSafe } from '../../observe/format.ts'
import { stopDaemon } from '../../platform/node/control.ts'
import { type Io, sshOptions } from '../../session/io.ts'
import { programOf, withProgram } from '../../session/program-words.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type AddCommand, examples } from '../command.ts'

interface Flags {
  readonly all?: boolean
  readonly host?: string
  readonly dataDir?: string | null
  readonly json?: boolean
}

export const addStop: AddCommand = (program, { io }) => {
  const command = program
    .command('stop')
    .description('Stop a running daemon and wait until it has exited.')
    .option('--all', 'also stop the peers that it launched with --hosts')
    .addOption(new Option('--host <name>', 'stop only the peers on this host, and fetch their results').conflicts('all'))
    .option('--data-dir <folder>', "the peer's data folder (the default folder in use)")
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine stop', 'grapevine stop --all --data-dir ./run'))
  command.action(async ({ all, host, dataDir = null, json = false }: Flags) => {
    await (host !== undefined ? stopNamedHosts(host, dataDir, json, io) : (all ? stopEverywhere : stopHere)(dataDir, json, io))
  })
}

async function stopHere(dataDir: string | null, json: boolean, io: Io): Promise<void> {
  const [{ HostRecord }, { runFolder }] = await Promise.all([import('../../launch/record.ts'), import('../hosts/whole-run.ts')])
  const folder = await runFolder(dataDir, io)
  const stillRunning = async () => (await HostRecord.load(folder)).stillRunning(dataDir ?? folder)
  await stopDaemon(folder).catch(async (error: unknown) => {
    const left = error instanceof GrapevineError && error.code === 'no_daemon' ? await stillRunning() : null
    throw left === null ? error : new GrapevineError('no_daemon', 'local', `No launcher runs in ${folder}. ${left}`)
  })
  io.out.write(json ? `${JSON.stringify({ stopped: folder })}\n` : `stopped the daemon in ${folder}\n`)
  const running = await stillRunning()
  if (running !== null) io.err.write(`grapevine: ${withProgram(terminalSafe(running), programOf(io))}\n`)
}

async function stopEverywhere(dataDir: string | null, json: boolean, io: Io): Promise<void> {
  const { stopAll } = await import('../../launch/stop-all.ts')
  const tellFailure = ({ host, state, message }: HostEvent) => {
    if (state === 'failed') io.err.write(`host ${terminalSafe(host)}: ${terminalSafe(message)}\n`)
  }
  const { folder, daemon, hosts, running, results } = await stopAll(dataDir, sshOptions(io), tellFailure)
  const stopped = [...(daemon ? [`the daemon in ${folder}`] : []), ...(running.length > 0 ? [`the peers on ${running.join(', ')}`] : [])]
  const text = stopped.length === 0 ? `nothing that ${folder} launched is running` : `stopped ${stopped.join(' and ')}`
  const { missingHostsNote, tellProblems } = await import('../hosts/whole-run.ts')
  const hostsNote = missingHostsNote(results)
  tellProblems(results, io)
  io.out.write(json ? `${JSON.stringify({ stopped: folder, hosts, ...hostsNote.json })}\n` : `${terminalSafe(text)}\n${hostsNote.text}`)
}

async function stopNamedHosts(name: string, dataDir: string | null, json: boolean, io: Io): Promise<void> {
  const [{ stopHosts }, { missingHostsNote, runFolder, tellProblems }] = await Promise.all([
    import('../../launch/stop-all.ts'),
    import('../hosts/whole-run.ts'),
  ])
  const { folder, hosts, running, results } = await stopHosts(await runFolder(dataDir, io), name, sshOptions(io))
  const hostsNote = missingHostsNote(results)
  const names = hosts.length === 1 ? name : running.join(', ')
  const fetched = hostsNote.text === '' ? `; ${hosts.length === 1 ? 'its' : 'their'} results are here` : ''
  const text = `${running.length > 0 ? `stopped the peers on ${names}` : `no peer was running on ${name}`}${fetched}`
  tellProblems(results, io)
  io.out.write(json ? `${JSON.stringify({ stopped: folder, hosts, ...hostsNote.json })}\n` : `${terminalSafe(text)}\n${hostsNote.text}`)
}
