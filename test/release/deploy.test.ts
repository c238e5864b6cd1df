/** The commands of the Compose file and the Kubernetes job, as plain processes on machines made of network namespaces: all peers trust each other. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, statSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { after, before, test } from 'node:test'
import { parse, parseAllDocuments } from 'yaml'
import { Machines } from '../../scripts/chaos/network.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'
import { ROOT } from '../support/tiers.ts'

const DEADLINE_MS = 120_000
const skip = !Machines.areThere() && 'network namespaces need root on Linux'
const read = (name: string) => readFileSync(join(ROOT, 'scripts/deploy', name), 'utf8')
const { services } = parse(read('compose.yaml'), { merge: true })

let net: Machines
let machines: string[][] = []
before(() => {
  if (skip) return
  net = new Machines()
  machines = [0, 1, 2].map(() => [...net.add()])
})
after(() => net?.remove())

/** Runs the Compose file's service `key` twice, with a scratch folder as its volume. Returns that folder. */
function keyVolume(): string {
  const app = scratchFolder()
  const volume = join(app, 'key')
  mkdirSync(volume)
  symlinkSync(join(ROOT, 'src'), join(app, 'lib'))
  const [shell, ...words] = (services.key.entrypoint as string[]).map((word) => word.replaceAll('/key/', `${volume}/`))
  const keys = [1, 2].map(() => {
    execFileSync(shell!, words, { cwd: app, env: { ...process.env, PATH: `${dirname(process.execPath)}:${process.env.PATH}` } })
    return readFileSync(join(volume, 'swarm.key'), 'utf8')
  })
  assert.deepEqual([keys[1], statSync(join(volume, 'swarm.key')).mode & 0o777], [keys[0], 0o600])
  return volume
}

async function requireTrusted(daemons: readonly TestDaemon[]): Promise<void> {
  for (const daemon of daemons) {
    const { peers } = await daemon.status(
      DEADLINE_MS,
      (status) => status.peers.filter(({ mixes }) => mixes > 0).length === daemons.length - 1,
    )
    assert.ok(peers.every(({ trusted, name }) => trusted && name !== undefined))
    assert.deepEqual(
      daemon.all('note').filter(({ code }) => code === 'guest'),
      [],
    )
  }
}

test('the peers of the Compose file trust each other', { skip }, async (context) => {
  const volume = keyVolume()
  const daemons: TestDaemon[] = []
  for (const [i, name] of ['founder', 'second', 'third'].entries()) {
    const command: string = services[name].command.replace('/key/', `${volume}/`).replace('172.30.0.10', net.host(0))
    daemons.push(TestDaemon.spawn(context, command.replace(' --data-dir /data', '').split(' '), { before: machines[i]! }))
    await daemons.at(-1)!.event('listening', DEADLINE_MS)
  }
  await requireTrusted(daemons)
})

test('the pods of the Kubernetes job trust each other', { skip }, async (context) => {
  const volume = keyVolume()
  const args: string[] = parseAllDocuments(read('kubernetes-job.yaml')).at(-1)!.toJS().spec.template.spec.containers[0].args
  // There is no cluster to resolve pod 0's name, so its address is given.
  const words = args
    .filter((word) => !/^--(data-dir|until)=/.test(word))
    .map((word) => word.replace('/key/', `${volume}/`).replace('=auto', `=${net.host(0)}:20000`))
  await requireTrusted([0, 1].map((i) => TestDaemon.spawn(context, words, { before: machines[i]! })))
})
