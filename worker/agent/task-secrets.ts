import type { Log } from '../../common/ports/log.ts';
import type { TaskFile, TaskFiles } from '../../common/ports/task-files.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { fileReferences } from '../../common/pure/docker/file-references.ts';
import type { RemappedRoot } from '../../common/pure/volumes/id-mapping.ts';
import { expandFiles, type SourceFile } from '../../common/pure/template/file-templates.ts';
import type { TemplateNode } from '../../common/pure/template/task-context.ts';
import { errorOf } from '../../common/run/failures.ts';
import type { Assignment, AssignmentsMessage, FileData } from '../../proto/gen/dispatcher.ts';

const permissionBits = 0o777;

/** What the files depend on besides the assignment: the node's values for templates, and its engine's `userns-remap`. */
interface FileHost {
  readonly node: TemplateNode;
  remappedRoot?(signal: AbortSignal): Promise<RemappedRoot | undefined>;
}

/** The secrets and configs of this node: their data in memory, as the manager sent it, and each task's files on tmpfs. */
export class TaskSecrets {
  readonly #files: TaskFiles;
  readonly #log: Log;
  readonly #host: FileHost;
  readonly #data = new Map<string, FileData>();

  constructor(files: TaskFiles, log: Log, host: FileHost) {
    this.#files = files;
    this.#log = log;
    this.#host = host;
  }

  /** Ids of the secrets and configs whose data is in memory. */
  get heldIds(): readonly string[] {
    return [...this.#data.keys()];
  }

  /**
   * Stores the secret and config data in an assignments message, and drops the data that it
   * removes.
   * @param named the ids listed so far by this stream's complete snapshot; the snapshot's last
   *   message drops all other ids
   */
  receive(message: AssignmentsMessage, named: ReadonlySet<string>): void {
    for (const file of message.files) this.#data.set(file.id, file);
    const isAll = message.complete && message.last;
    const dropped = isAll ? this.heldIds.filter((id) => !named.has(id)) : message.dropFiles;
    for (const id of dropped) this.#data.delete(id);
  }

  /**
   * Makes sure that the task's files are on tmpfs. Idempotent.
   * @throws ShoalError `unavailable` while the data has yet to come from a manager; `notFound` when it will not come; `engineRefused`
   * when this node cannot store it; `invalidArgument` for a template that does not expand.
   */
  async provide(assignment: Assignment, signal: AbortSignal): Promise<void> {
    if (!hasFiles(assignment)) return;
    try {
      if (await this.#files.has(assignment.taskId)) return;
      const root = await this.#host.remappedRoot?.(signal);
      await this.#files.write(assignment.taskId, this.#filesOf(assignment), root);
    } catch (error) {
      if (!isShoalError(error, 'storageFailed')) throw error;
      throw new ShoalError('engineRefused', error.message, { cause: error });
    }
  }

  /**
   * Replaces the files of an ended task with empty ones. For `docker cp`, the engine mounts every
   * source of a container, even of a stopped one. A failure is logged.
   */
  async blank({ taskId, spec }: Assignment): Promise<void> {
    const count = fileReferences(spec?.container).length;
    if (count > 0) await this.#logFailure(this.#files.blank(taskId, count));
  }

  /**
   * Removes the secret and config files of a task that has no container any more. A failure is
   * logged, and the next session removes the leftovers.
   */
  async release(assignment: Assignment): Promise<void> {
    if (hasFiles(assignment)) await this.#logFailure(this.#files.remove(assignment.taskId));
  }

  /** Removes the secret and config files of every unknown task. A failure is logged. */
  async releaseOthers(isKnown: (taskId: string) => boolean): Promise<void> {
    const removeUnknown = async (): Promise<void> => {
      for (const taskId of await this.#files.list())
        if (!isKnown(taskId)) await this.#files.remove(taskId);
    };
    await this.#logFailure(removeUnknown());
  }

  #filesOf(assignment: Assignment): TaskFile[] {
    const container = assignment.spec?.container;
    const files = this.#sourcesOf(assignment);
    const contents = expandFiles({
      task: assignment,
      node: this.#host.node,
      env: container?.env ?? [],
      files,
    });
    return fileReferences(container).map(({ uid, gid, mode }, index) => ({
      data: contents[index] ?? new Uint8Array(),
      uid: Number(uid),
      gid: Number(gid),
      mode: mode & permissionBits,
    }));
  }

  #sourcesOf(assignment: Assignment): SourceFile[] {
    return fileReferences(assignment.spec?.container).map(({ kind, id, name, target }) => {
      const file = this.#data.get(id);
      if (file !== undefined)
        return { kind, name, target, data: file.data, templating: file.templating };
      if (assignment.incomplete)
        throw new ShoalError('unavailable', `the task waits for a manager to send ${kind} ${name}`);
      // The manager sends the data before the assignment, unless it was removed.
      throw new ShoalError('notFound', `${kind} not found: ${name}`);
    });
  }

  async #logFailure(removal: Promise<void>): Promise<void> {
    const error = await errorOf(removal);
    if (error)
      this.#log.at('warn', 'the secrets and configs of a task could not be removed', { error });
  }
}

function hasFiles({ spec }: Assignment): boolean {
  return fileReferences(spec?.container).length > 0;
}
