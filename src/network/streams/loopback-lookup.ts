/**
 * Resolves `localhost` to loopback addresses only (RFC 6761). A peer that is dialled by this name may be trusted for being on this machine,
 * so neither a name server nor a hosts file may lead the name elsewhere.
 */
import dns from 'node:dns'
import type { LookupFunction } from 'node:net'
import { isLoopbackIp } from '../../util/addresses/address.ts'

/** The `lookup` option of a socket. It gives the system's loopback addresses for the name, or 127.0.0.1 if the system has none. */
export const lookUpLoopback: LookupFunction = (name, options, answer) => {
  dns.lookup(name, { ...options, all: true }, (error, found) => {
    const here = error === null ? found.filter(({ address }) => isLoopbackIp(address)) : []
    const [first = { address: '127.0.0.1', family: 4 }, ...others] = here
    if (options.all === true) answer(null, [first, ...others])
    else answer(null, first.address, first.family)
  })
}
