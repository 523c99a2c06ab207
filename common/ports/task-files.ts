import type { RemappedRoot } from '../pure/volumes/id-mapping.ts';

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
  /**
   * Writes all files of a task, or none. The task must have none yet.
   * @param root given if the engine remaps user ids, so that the files' owners must be mapped too
   */
  write(taskId: string, files: readonly TaskFile[], root?: RemappedRoot): Promise<void>;
  /** False also when the task has only placeholders. */
  has(taskId: string): Promise<boolean>;
  /** Replaces a task's files, if it has any, with `count` empty placeholders. Idempotent. */
  blank(taskId: string, count: number): Promise<void>;
  /** Removes a task's files. Succeeds if it has none. */
  remove(taskId: string): Promise<void>;
  /** Ids of the tasks that have files, placeholders, or remains of an interrupted `write`. */
  list(): Promise<readonly string[]>;
}
