/** Windows' programs under Wine. They work on C:, because on Z: they would find Linux's /proc. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { BUILD, BUILT_LAUNCHER } from '../support/built.ts'
import { PLATFORMS } from '../support/platforms.ts'

const PREFIX = join(PLATFORMS, 'wine')

/** The built package on Linux. */
export const LAUNCHER = BUILT_LAUNCHER

export const WINE_ENV = {
  WINEPREFIX: PREFIX,
  WINEDEBUG: '-all',
  // The empty overrides keep Wine from fetching Mono and Gecko.
  WINEDLLOVERRIDES: 'mscoree=;mshtml=;winemenubuilder.exe=d',
  WINEPATH: 'C:\\python;C:\\python\\Library\\bin',
  LANG: 'C.UTF-8',
}

/** A new folder on C: with a space in its name, by its paths on Linux and on Windows. It is removed when the process exits. */
export function windowsFolder(): { readonly path: string; readonly windowsPath: string } {
  const path = mkdtempSync(join(PREFIX, 'drive_c/a job-'))
  process.once('exit', () => rmSync(path, { recursive: true, force: true, maxRetries: 5 }))
  return { path, windowsPath: `C:\\${basename(path)}` }
}

/** The built package in a new folder on C:, as the options of `TestDaemon.spawn`. */
export function onWindows() {
  const { path, windowsPath } = windowsFolder()
  cpSync(BUILD, join(path, 'package'), { recursive: true })
  const launcher = `${windowsPath}\\package\\lib\\cli\\grapevine.cjs`
  return { node: join(import.meta.dirname, 'wine-node.sh'), launcher, cwd: path, dataDir: `${windowsPath}\\data`, env: WINE_ENV }
}
