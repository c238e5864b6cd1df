/**
 * `--rendezvous`: decides whether this process creates the run or joins it. The process that can bind the address creates the run, and the
 * others wait until it listens. The address is claimed with a UDP socket that reads nothing, because libp2p binds the TCP port only much
 * later. Fails with `timeout` if no process has taken the address after RENDEZVOUS_MS, and with `cannot_join` if another program uses it.
 */

import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { connect, isIP } from 'node:net'
import { languageAt } from '../../network/links/probe.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Rendezvous } from '../../settings/machines/rendezvous.ts'
import { defaultListen, type PeerSettings } from '../../settings/settings.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { RENDEZVOUS_CONNECT_MS, RENDEZVOUS_MS, RENDEZVOUS_PATIENCE_MS, RENDEZVOUS_POLL_MS, RENDEZVOUS_SILENCE_MS } from '../limits.ts'
import { BLOCKED_BY_SYSTEM } from '../warnings/unreached.ts'
import type { Closers } from './closers.ts'
import { isFree } from './free-port.ts'

interface Meeting {
  readonly clock: Pick<Clock, 'now' | 'sleep'>
  /** Receives the clean-up step that releases the address. */
  readonly closers: Pick<Closers, 'push'>
  readonly warn: (code: string, message: string) => void
  readonly signal: AbortSignal
}

/**
 * Returns the settings for the creator, which listens at the address, or for a joiner. Without a rendezvous, the settings are unchanged.
 */
export async function meetAtRendezvous(settings: PeerSettings, { clock, closers, warn, signal }: Meeting): Promise<PeerSettings> {
  const { rendezvous, run } = settings
  if (rendezvous === undefined) return settings
  const { host, port, address } = rendezvous
  const beganMs = clock.now()
  let isTold = false
  let absentMs = beganMs
  for (;;) {
    const claimed = await claim(rendezvous)
    if (typeof claimed === 'object') {
      closers.push(claimed.release)
      const isDefault = String(settings.listen) === String(defaultListen(rendezvous.lan))
      const others = isDefault ? [] : settings.listen.filter((own) => !own.endsWith(`/tcp/${port}`))
      return { ...settings, listen: [claimed.listen, ...others] }
    }
    if (!('newRun' in run || 'program' in run)) return settings
    const joining = { ...settings, run: { join: [address], proposed: run } }
    const language = await languageAt(address, systemClock, signal)
    if (language === 'libp2p' || language === 'private') return joining
    if (language === 'other') throw foreignListener(rendezvous)
    if (!(await answers(rendezvous, signal))) absentMs = clock.now()
    else if (clock.now() - absentMs >= RENDEZVOUS_SILENCE_MS) {
      if (claimed === 'occupied') throw foreignListener(rendezvous)
      // Only warn, because from another machine a program that does not answer looks like a creator that is busy loading its environment.
      const found = `A program listens at the rendezvous ${host}:${port} and does not answer as a peer. This peer keeps trying`
      warn('rendezvous_waits', `${found}; if that is another program, ${otherPort(host)}.`)
      return joining
    }
    const waitedMs = clock.now() - beganMs
    const what = `${host}:${port} is no free address of this machine, and no peer listens there`
    const check = 'check that one of the processes runs on that host, and that no firewall blocks the port'
    if (waitedMs >= RENDEZVOUS_MS)
      throw new GrapevineError('timeout', 'network', `${what} after ${RENDEZVOUS_MS / 60_000} minutes; ${check}. ${BLOCKED_BY_SYSTEM}`)
    if (absentMs - beganMs >= RENDEZVOUS_PATIENCE_MS && !isTold) {
      isTold = true
      warn('rendezvous_waits', `${what} yet. This peer waits up to ${RENDEZVOUS_MS / 60_000} minutes; ${check}.`)
    }
    await clock.sleep(RENDEZVOUS_POLL_MS, signal)
  }
}

function foreignListener({ host, port }: Rendezvous): GrapevineError {
  const message = `Another program listens at the rendezvous ${host}:${port}, and does not answer as a peer; ${otherPort(host)}.`
  return new GrapevineError('cannot_join', 'local', message)
}

function otherPort(host: string): string {
  return `give every process ${flag('rendezvous', `${isIP(host) === 6 ? `[${host}]` : host}:PORT`)} with a free port`
}

/**
 * Tries to claim the address. Returns `taken` if the address belongs to another machine or another creator, or if its name does not resolve
 * yet, as for a pod that is still starting. Returns `occupied` if the address belongs to this machine, but another program uses the TCP
 * port.
 */
async function claim({ host, port }: Rendezvous): Promise<{ readonly listen: string; release(): void } | 'taken' | 'occupied'> {
  const found = await lookup(host, { order: 'ipv4first' }).catch(() => null)
  if (found === null) return 'taken'
  const socket = createSocket(found.family === 6 ? 'udp6' : 'udp4')
  const isBound = await new Promise<boolean>((resolve) => {
    socket.on('error', () => resolve(false))
    socket.bind({ address: found.address, port, exclusive: true }, () => resolve(true))
  })
  // For a host name, listen on all interfaces. A machine may resolve its own name to a loopback address, although others reach it by that
  // name.
  const ip = isIP(host) !== 0 ? host : found.family === 6 ? '::' : '0.0.0.0'
  if (isBound && (await isFree(ip, port))) return { listen: `/ip${found.family}/${ip}/tcp/${port}`, release: () => void socket.close() }
  socket.close()
  return isBound ? 'occupied' : 'taken'
}

function answers({ host, port }: Rendezvous, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, signal, timeout: RENDEZVOUS_CONNECT_MS })
    const end = (answer: boolean) => () => {
      // Detect a TCP self-connection: dialling an unused local port can pick that same port as the source, and connect to itself.
      const isItself = socket.localPort === port && socket.localAddress === socket.remoteAddress
      socket.destroy()
      resolve(answer && !isItself)
    }
    socket.once('connect', end(true)).once('timeout', end(false)).on('error', end(false))
  })
}
