/** Small files of the host that are cheap to read, such as those under /proc and /run. */
export interface HostFiles {
  /** Returns the empty string when the file cannot be read. */
  read(path: string): string;
  /** A text that changes when the file, the link or a file in the folder does. Empty when the path does not exist. */
  stamp(path: string): string;
  /** Calls `written` after a write to one of `paths`, until disposed. It may miss a write. */
  watch(paths: readonly string[], written: () => void): Disposable;
}
