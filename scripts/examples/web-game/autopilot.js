/** Lets the saved policy play in place of the keys. The policy runs in the page, so any static web server will do. */
import { loadPolicy } from 'grapevine-rl/policy'
import { game } from './game.js'

const policy = await loadPolicy('policy.safetensors')
game.player = (view) => policy.act(view, { deterministic: true })
document.querySelector('#status').textContent = 'The trained policy is playing inside this page.'
