import type { RemappedRoot } from '../pure/volumes/id-mapping.ts';
import type { DnsSettings } from '../pure/net/resolv-conf.ts';

/** The resolv.conf of each task on an overlay network. Failures are `ShoalError`s `storageFailed`. */
export interface ResolverFiles {
  /** What the engine gives a container without DNS settings of its own: those of the engine, or else of the host. */
  inherited(): DnsSettings;
  /**
   * Creates or replaces a task's file.
   * @param owner given if the engine remaps user ids
   * @returns the path for the engine's bind mount; it fails if the engine cannot see that path
   */
  write(taskId: string, text: string, owner: RemappedRoot | undefined): Promise<string>;
  /** Succeeds if the task has no file. */
  remove(taskId: string): Promise<void>;
  /** Removes the files of all other tasks, except recent ones, whose container may be about to be created. */
  keepOnly(taskIds: ReadonlySet<string>): Promise<void>;
}
