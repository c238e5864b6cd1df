/** `grapevine invite`: prints the invite token with which others join the run of a data folder. */
import { askDaemon } from '../../platform/node/control.ts'
import { findDaemon } from '../../platform/node/data-folder.ts'
import { lockHolder } from '../../platform/node/lock.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { storedRun } from '../../store/addresses.ts'
import { loadRunSecret } from '../../store/run-secret.ts'
import { GrapevineError } from '../../util/errors.ts'
import { encodeInvitation } from '../../wire/invitation.ts'
import { type AddCommand, examples } from '../command.ts'

export const addInvite: AddCommand = (program, { io }) => {
  const command = program
    .command('invite')
    .description('Print an invite token, with which trusted peers join.')
    .option('--data-dir <folder>', "the peer's data folder (the default folder in use)")
    .option('--with-key', 'include the swarm key: anyone who reads the token can join')
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine invite', 'grapevine invite --with-key', 'grapevine join grapevine:AgAB...'))
  command.action(async ({ dataDir, withKey, json }: { dataDir?: string; withKey?: boolean; json?: boolean }) => {
    const folder = await findDaemon(dataDir ?? null)
    const live = (await lockHolder(folder)) !== null
    const invitation = live ? await askDaemon(folder, 'invite', { withKey: withKey === true }) : await fromFolder(folder, withKey === true)
    io.out.write(json ? `${JSON.stringify({ invitation })}\n` : `${invitation}\n`)
  })
}

/** Builds a token without a running daemon, from the addresses of other peers that the folder has stored. */
async function fromFolder(folder: string, withKey: boolean): Promise<string> {
  const storage = folderStorage(folder)
  const stored = await storedRun(storage)
  if (stored === null || stored.addresses.length === 0) {
    throw new GrapevineError(
      'no_daemon',
      'local',
      `No daemon runs in ${folder}, and no addresses of other peers are stored there; start it first.`,
    )
  }
  if (withKey) throw new GrapevineError('no_daemon', 'local', `No daemon runs in ${folder}; --with-key needs one, which has the key.`)
  return encodeInvitation({ ...stored, swarmKey: null, secret: (await loadRunSecret(storage, stored.run)) ?? undefined })
}
