import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Door, type HttpRequest, judge } from '../../../src/observe/dashboard/guard.ts'

const door: Door = { open: false, token: 'secret' }
const openDoor: Door = { ...door, open: true }
const get: HttpRequest = {
  method: 'GET',
  path: '/api/status',
  host: '127.0.0.1:8080',
  origin: undefined,
  authorization: undefined,
  contentType: undefined,
  fetchSite: undefined,
  fetchMode: undefined,
}
const post: HttpRequest = {
  ...get,
  method: 'POST',
  path: '/api/stop',
  origin: 'http://127.0.0.1:8080',
  contentType: 'application/json; charset=utf-8',
  authorization: 'Bearer secret',
}
const basic = (password: string) => `Basic ${Buffer.from(`me:${password}`).toString('base64')}`
const verdict = (request: HttpRequest, at = door) => judge(request, at)?.code ?? 'in'

test('who may read', () => {
  const cases: [Partial<HttpRequest>, string][] = [
    [{}, 'in'],
    [{ host: '[::1]:8080' }, 'in'],
    // Forwarded ports have other numbers, and people type names.
    [{ host: 'localhost:8080' }, 'in'],
    [{ host: 'LocalHost:9999' }, 'in'],
    [{ host: 'page.localhost:8080' }, 'in'],
    [{ host: '127.0.0.1' }, 'in'],
    [{ host: '127.0.0.1:8081' }, 'in'],
    [{ host: undefined }, 'host'],
    // A name of somebody else's that points here.
    [{ host: 'evil.example:8080' }, 'token'],
    [{ host: 'localhost.evil.example' }, 'token'],
    [{ host: '127.0.0.1.evil.example:8080' }, 'token'],
    [{ host: 'evil.example', fetchSite: 'same-origin', origin: 'http://evil.example' }, 'token'],
    [{ host: 'evil.example', authorization: 'Bearer guess' }, 'token'],
    // An editor's forwarded port, whose name only its owner gives the token to.
    [{ host: 'mine-8080.forwarded.example', authorization: 'Bearer secret' }, 'in'],
    [{ host: 'mine-8080.forwarded.example', authorization: basic('secret') }, 'in'],
    [{ host: 'forwarded.example', authorization: 'Bearer secret', origin: 'https://forwarded.example' }, 'in'],
    [{ origin: 'https://forwarded.example', fetchSite: 'same-origin' }, 'in'],
    [{ origin: 'http://127.0.0.1:8080' }, 'in'],
    [{ origin: 'http://127.0.0.1:9090' }, 'origin'],
    [{ origin: 'null' }, 'origin'],
    [{ fetchSite: 'same-origin' }, 'in'],
    [{ fetchSite: 'none' }, 'in'],
    [{ fetchSite: 'cross-site' }, 'origin'],
    [{ fetchSite: 'same-site' }, 'origin'],
    // A link on another page may open this one, and only open it.
    [{ path: '/', fetchSite: 'cross-site', fetchMode: 'navigate' }, 'in'],
    [{ path: '/', fetchSite: 'cross-site', fetchMode: 'no-cors' }, 'origin'],
    [{ path: '/api/status', fetchSite: 'cross-site', fetchMode: 'navigate' }, 'origin'],
    [{ method: 'PUT' }, 'method'],
    [{ method: 'OPTIONS' }, 'method'],
  ]
  for (const [change, expected] of cases) assert.equal(verdict({ ...get, ...change }), expected, JSON.stringify(change))
})

test('who may command', () => {
  const cases: [Partial<HttpRequest>, string][] = [
    [{}, 'in'],
    [{ origin: undefined }, 'origin'],
    [{ origin: 'http://evil.example' }, 'origin'],
    [{ contentType: undefined }, 'content_type'],
    [{ contentType: 'text/plain' }, 'content_type'],
    [{ contentType: 'application/x-www-form-urlencoded' }, 'content_type'],
    [{ authorization: undefined }, 'token'],
    [{ authorization: 'Bearer secre' }, 'token'],
    [{ authorization: 'Bearer secret2' }, 'token'],
    // A browser sends a password by itself, so it shows nothing of the person's will.
    [{ authorization: basic('secret') }, 'token'],
  ]
  for (const [change, expected] of cases) assert.equal(verdict({ ...post, ...change }), expected, JSON.stringify(change))
})

test('open to other machines, everything needs the token', () => {
  const cases: [Partial<HttpRequest>, string][] = [
    [{}, 'token'],
    [{ path: '/metrics' }, 'token'],
    [{ path: '/metrics', authorization: 'Bearer secret' }, 'in'],
    [{ path: '/', authorization: basic('secret') }, 'in'],
    [{ path: '/', authorization: basic('wrong') }, 'token'],
    [{ path: '/', authorization: 'Digest secret' }, 'token'],
  ]
  for (const [change, expected] of cases) assert.equal(verdict({ ...get, ...change }, openDoor), expected, JSON.stringify(change))
})

test('a refusal says what to do', () => {
  const cases: [HttpRequest, Door, string][] = [
    [{ ...get, host: undefined }, door, 'A request needs the header Host.'],
    [{ ...get, method: 'PUT' }, door, 'Only GET and POST are answered here.'],
    [{ ...get, origin: 'null' }, door, 'Pages of other origins may not ask here.'],
    [{ ...get, fetchSite: 'cross-site' }, door, 'Pages of other origins may not ask here.'],
    [get, openDoor, 'This dashboard is open to other machines, so it needs the token that the daemon printed on start.'],
    [{ ...post, origin: undefined }, door, 'A command needs the header Origin: http://127.0.0.1:8080.'],
    [{ ...post, contentType: 'text/plain' }, door, 'A command is JSON: send it with Content-Type: application/json.'],
  ]
  for (const [request, at, message] of cases) assert.equal(judge(request, at)?.message, message)
  assert.equal(
    judge({ ...get, host: 'evil' }, door)?.message,
    'evil is no name of this machine for itself, so it needs the token that the daemon printed on start.',
  )
  assert.equal(
    judge({ ...post, authorization: undefined }, door)?.message,
    'A command needs Authorization: Bearer with the token that the daemon printed on start.',
  )
})
