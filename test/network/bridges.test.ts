import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bridgeHosts } from '../../src/network/links/bridges.ts'

test('interfaces of containers and virtual machines are told from those that lead to others', () => {
  const at = (address: string) => [{ address }]
  const interfaces = {
    lo: at('127.0.0.1'),
    eth0: at('192.168.1.5'),
    wg0: at('10.8.0.2'),
    br0: at('192.168.1.6'),
    docker0: at('172.17.0.1'),
    'br-3f2a': at('172.18.0.1'),
    virbr0: at('192.168.122.1'),
    'vEthernet (WSL)': at('172.28.0.1'),
  }
  assert.deepEqual([...bridgeHosts(interfaces)].sort(), ['172.17.0.1', '172.18.0.1', '172.28.0.1', '192.168.122.1'])
})
