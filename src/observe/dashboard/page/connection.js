/**
 * What the page asks the daemon: JSON by GET, commands by POST with the token, and two streams that come again by themselves.
 * Routes are relative to the page's address, which by default carries the token. A token that was typed is kept in this tab only.
 */

import { byId } from '../../charts/elements.js'
import { ask } from './dialogs.js'

const TOKEN = 'grapevine-token'
/** A token is the last folder of the address, and has 43 characters. */
const [, carried] = /\/([\w-]{43})\/$/.exec(location.pathname) ?? []
const { port } = new SharedWorker('/streams.js')
/** @type {Map<string, Record<string, (data: any) => void>>} */
const followed = new Map()
port.onmessage = ({ data: { url, name, data } }) => followed.get(url)?.[name]?.(data)
for (const [change, on] of /** @type {const} */ ([
  ['pagehide', false],
  ['pageshow', true],
]))
  addEventListener(change, () => {
    for (const url of followed.keys()) port.postMessage({ url, on })
  })

/** @param {string} path */
export async function read(path) {
  const response = await fetch(`.${path}`)
  if (!response.ok) throw new Error((await response.json()).error.message)
  return response.json()
}

/**
 * Follows a stream. The handler `lost` is told when the connection breaks (true) and when it is back (false).
 * @param {string} path
 * @param {Record<string, (data: any) => void>} handlers
 * @returns {() => void} closes it
 */
export function follow(path, handlers) {
  const url = new URL(`.${path}`, location.href).href
  followed.set(url, handlers)
  port.postMessage({ url, on: true })
  return () => {
    followed.delete(url)
    port.postMessage({ url, on: false })
  }
}

/**
 * Sends a command; asks for the token where it is not known or no longer right. False: the person thought better of it.
 * @param {string} name
 * @param {Record<string, string>} [body]
 */
export async function command(name, body = {}) {
  let token = carried ?? sessionStorage.getItem(TOKEN) ?? (await askToken())
  while (token !== null) {
    const response = await fetch(`api/${name}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
      body: JSON.stringify(body),
    })
    const answer = await response.json()
    if (response.ok) {
      sessionStorage.setItem(TOKEN, token)
      return true
    }
    sessionStorage.removeItem(TOKEN)
    if (response.status !== 401) throw new Error(answer.error.message)
    token = await askToken('This token is wrong; it changes with every start of the daemon.')
  }
  return false
}

/** @param {string} [wrong] */
async function askToken(wrong) {
  const field = /** @type {HTMLInputElement} */ (byId('token'))
  field.value = ''
  field.setCustomValidity('')
  if (wrong !== undefined) byId('token-title').textContent = wrong
  const answer = await ask('token-dialog')
  byId('token-title').textContent = 'Token'
  const token = field.value.trim()
  field.value = ''
  return answer === 'ok' && token !== '' ? token : null
}
