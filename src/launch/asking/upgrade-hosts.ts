/** Release 0.2.0 listed a data folder's hosts without their run. Such hosts belong to the run that was saved last. */

/** The hosts of the folder's list that the run's own list lacks, if the run is the one that was saved last. */
export function hostsWithoutRun<Host extends { readonly name: string }>(
  ofFolder: readonly Host[],
  ofRun: readonly { readonly host: { readonly name: string } }[],
  isSavedLast: boolean,
): readonly Host[] {
  return isSavedLast ? ofFolder.filter(({ name }) => !ofRun.some(({ host }) => host.name === name)) : []
}
