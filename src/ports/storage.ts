/** The bytes of a file, whole or in consecutive pieces. */
export type FileBytes = Uint8Array | readonly Uint8Array[]

/** The data folder of one peer. Names are relative, with forward slashes; no name leaves the folder. */
export interface Storage {
  /** The bytes of `name`, or null when there is no such file. */
  read(name: string): Promise<Uint8Array | null>
  /**
   * Replaces `name` atomically. On disk, that means writing and syncing a temporary file, renaming it, and syncing the folder. There,
   * `secret` files get mode 0600.
   */
  write(name: string, bytes: FileBytes, options?: { readonly secret?: boolean }): Promise<void>
  /** Appends to `name`, without fsync. */
  append(name: string, bytes: Uint8Array): Promise<void>
  remove(name: string): Promise<void>
  /** Names of files directly in `folder` ('' is the data folder), sorted. */
  list(folder: string): Promise<readonly string[]>
}
