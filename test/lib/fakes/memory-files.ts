import type { TaskFile, TaskFiles } from '../../../common/ports/task-files.ts';
import type { ShoalError } from '../../../common/pure/errors.ts';

/**
 * A fake of the tmpfs that holds one machine's task secrets and configs. It outlives daemon
 * restarts; `clear` simulates a reboot.
 */
export class MemoryFiles implements TaskFiles {
  readonly ofTask = new Map<string, readonly TaskFile[]>();
  /** The tasks that have placeholders instead of files. */
  readonly blanked = new Set<string>();
  /** While set, every write of a task's files fails with this error. */
  writeFailure: ShoalError | undefined;

  pathOf(taskId: string, index: number): string {
    return `/tmpfs/${taskId}/${index}`;
  }

  async write(taskId: string, files: readonly TaskFile[]): Promise<void> {
    if (this.writeFailure !== undefined) throw this.writeFailure;
    this.blanked.delete(taskId);
    this.ofTask.set(taskId, files);
  }

  async has(taskId: string): Promise<boolean> {
    return this.ofTask.has(taskId);
  }

  async blank(taskId: string): Promise<void> {
    this.ofTask.delete(taskId);
    this.blanked.add(taskId);
  }

  async remove(taskId: string): Promise<void> {
    this.blanked.delete(taskId);
    this.ofTask.delete(taskId);
  }

  async list(): Promise<readonly string[]> {
    return [...this.ofTask.keys(), ...this.blanked];
  }

  clear(): void {
    this.ofTask.clear();
    this.blanked.clear();
  }
}
