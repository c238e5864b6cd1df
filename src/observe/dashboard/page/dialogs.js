/** Questions to the person at the page. */
import { byId } from '../../charts/elements.js'

/** @param {string} question */
export async function sure(question) {
  byId('ask-text').textContent = question
  return (await ask('ask-dialog')) === 'ok'
}

/** What the person chose. @param {string} id */
export function ask(id) {
  const dialog = /** @type {HTMLDialogElement} */ (byId(id))
  dialog.returnValue = 'cancel'
  dialog.showModal()
  return new Promise((done) => dialog.addEventListener('close', () => done(dialog.returnValue), { once: true }))
}
