/** A secret or a config as one container sees it. */
export interface TaskFile {
  readonly data: Uint8Array;
  readonly uid: number;
  readonly gid: number;
  /** Permission bits. */
  readonly mode: number;
}

/**
 * The secrets and configs of a node's tasks, as files that never reach a disk. They survive a restart of the daemon, but not a reboot.
 *
 * Calls take effect in the order in which they were made. Failures are `ShoalError`s `storageFailed`, whose message names the cause.
 */
export interface TaskFiles {
  /** Returns the host path, for the engine's bind mount, of the task's file number `index`. */
  pathOf(taskId: string, index: number): string;
  /** Writes all files of a task, or none. The task must have none yet. */
  write(taskId: string, files: readonly TaskFile[]): Promise<void>;
  has(taskId: string): Promise<boolean>;
  /** Removes a task's files. Succeeds if it has none. */
  remove(taskId: string): Promise<void>;
  /** Ids of the tasks that have files, or remains of an interrupted `write`. */
  list(): Promise<readonly string[]>;
}
