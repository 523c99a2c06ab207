// The file operations of a database's log. Every method throws `ShoalError`s with a message for users.
import type { RemappedRoot } from '../../../common/pure/volumes/id-mapping.ts';
import type { LogReplay } from '../../../proto/gen/objects.ts';

export interface DataDirectory {
  readonly path: string;
  /** The restored volume, which holds `path`. */
  readonly top: string;
  readonly owner: RemappedRoot;
}

export interface LogFiles {
  /** Creates the file and its directories. With `size`, it keeps the other bytes and pads the file to that size. */
  write(path: string, bytes: Uint8Array, at?: { offset: number; size: number }): Promise<void>;
  /** Fewer bytes if the file is shorter, missing or a link. */
  read(path: string, offset: number, length: number): Promise<Uint8Array>;
  /** The files of a directory with their sizes, in order of name. */
  list(directory: string): Promise<readonly { readonly name: string; readonly size: number }[]>;
  /** The path without links. Undefined if it does not exist. */
  realPath(path: string): Promise<string | undefined>;
  move(from: string, to: string): Promise<void>;
  /** Creates an empty directory, in place of whatever is there. */
  clear(directory: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Gives a directory and its files to the owner. */
  give(directory: string, owner: RemappedRoot): Promise<void>;
  /** The data directories of PostgreSQL in the only entry of `target`. It follows no link. */
  dataDirectories(target: string, signal: AbortSignal): Promise<readonly DataDirectory[]>;
  /** The same in `top` itself. */
  dataDirectoriesIn(top: string, signal: AbortSignal): Promise<readonly DataDirectory[]>;
}

/** A replay whose log is known to be complete. */
export interface Replay {
  readonly sizeBytes: number;
  /** @param target holds the restored base as its only entry */
  run(target: string, signal: AbortSignal): Promise<LogReplay>;
}
