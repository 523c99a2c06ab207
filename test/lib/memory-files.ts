import type { TaskFile, TaskFiles } from '../../common/ports/task-files.ts';
import type { ShoalError } from '../../common/pure/errors.ts';

/** The tmpfs of one machine. It outlives daemons; `clear` is a reboot. */
export class MemoryFiles implements TaskFiles {
  readonly ofTask = new Map<string, readonly TaskFile[]>();
  /** While set, every write fails with it. */
  writeFailure: ShoalError | undefined;

  pathOf(taskId: string, index: number): string {
    return `/tmpfs/${taskId}/${index}`;
  }

  async write(taskId: string, files: readonly TaskFile[]): Promise<void> {
    if (this.writeFailure !== undefined) throw this.writeFailure;
    this.ofTask.set(taskId, files);
  }

  async has(taskId: string): Promise<boolean> {
    return this.ofTask.has(taskId);
  }

  async remove(taskId: string): Promise<void> {
    this.ofTask.delete(taskId);
  }

  async list(): Promise<readonly string[]> {
    return [...this.ofTask.keys()];
  }

  clear(): void {
    this.ofTask.clear();
  }
}
