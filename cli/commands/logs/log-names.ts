import { shortId } from '../../../common/pure/ids.ts';
import type { DockerLists } from '../../../proto/http/docker-responses.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { readService, type ServiceView } from '../../render/views.ts';
import type { CommandContext } from '../context.ts';
import { apiPath, unlessNotFound } from '../resources.ts';

export interface LogNameOptions {
  /** Whether ids are resolved to names. */
  readonly isResolved: boolean;
  readonly hasTaskIds: boolean;
  /** Whether ids are shown in full instead of truncated. */
  readonly isWhole: boolean;
}

/** The task and node that a log line came from. */
export interface LogSourceIds {
  readonly taskId: string;
  readonly nodeId: string;
  readonly serviceId?: string;
  /** `SERVICE.SLOT` of a task that no longer exists. */
  readonly removed?: string | undefined;
}

/**
 * Builds log line prefixes in the Docker CLI's format, `web.1.k2h3…@host`. Each task and node is
 * looked up once; one that no longer exists is shown by its id.
 */
export class LogNames {
  readonly #context: CommandContext;
  readonly #options: LogNameOptions;
  readonly #answers = new Map<string, unknown>();
  readonly #prefixes = new Map<string, string>();

  constructor(context: CommandContext, options: LogNameOptions) {
    this.#context = context;
    this.#options = options;
  }

  async prefix(ids: LogSourceIds, signal: AbortSignal): Promise<string> {
    const key = `${ids.taskId} ${ids.nodeId}`;
    const known = this.#prefixes.get(key);
    if (known !== undefined) return known;
    const prefix = await this.#makePrefix(ids, signal);
    this.#prefixes.set(key, prefix);
    return prefix;
  }

  async nodeName(id: string, signal: AbortSignal): Promise<string> {
    const node = this.#options.isResolved ? await this.#get('/nodes', id, signal) : undefined;
    return node?.Description?.Hostname || this.#id(id);
  }

  async #makePrefix(ids: LogSourceIds, signal: AbortSignal): Promise<string> {
    const { taskId, nodeId } = ids;
    const [, keptName, keptSlot] = /^(.+)\.(\d+)$/.exec(ids.removed ?? '') ?? [];
    const task = keptName
      ? { ServiceID: ids.serviceId, Slot: Number(keptSlot) }
      : await this.#get('/tasks', taskId, signal);
    const serviceId = task?.ServiceID ?? '';
    const slot = task?.Slot ?? 0;
    const service = await this.#get('/services', serviceId, signal);
    const view = service === undefined ? undefined : readService(service);
    const nodeName = await this.nodeName(nodeId, signal);
    const name = this.#taskName({ taskId, slot, serviceId, name: view?.name ?? keptName });
    return `${name}@${nodeName}${' '.repeat(slotPadding(slot, view))}`;
  }

  #taskName(task: {
    readonly taskId: string;
    readonly slot: number;
    readonly serviceId: string;
    readonly name: string | undefined;
  }): string {
    const { taskId, slot, serviceId } = task;
    if (serviceId === '') return this.#id(taskId);
    const known = this.#options.isResolved ? task.name : undefined;
    const name = `${known ?? this.#id(serviceId)}.${String(slot)}`;
    return this.#options.hasTaskIds ? `${name}.${this.#id(taskId)}` : name;
  }

  #id(id: string): string {
    return this.#options.isWhole ? id : shortId(id);
  }

  async #get<Path extends keyof DockerLists>(
    list: Path,
    id: string,
    signal: AbortSignal,
  ): Promise<Sparse<DockerLists[Path]>> {
    if (id === '') return undefined;
    const path = list + apiPath(id);
    if (this.#answers.has(path)) return this.#answers.get(path) as Sparse<DockerLists[Path]>;
    const answer = await this.#ask(path, signal);
    this.#answers.set(path, answer);
    return answer as Sparse<DockerLists[Path]>;
  }

  async #ask(path: string, signal: AbortSignal): Promise<unknown> {
    return await unlessNotFound(this.#context.api.call({ method: 'GET', path }, signal));
  }
}

/**
 * The number of spaces that aligns the log prefixes of a replicated service, whose slot numbers
 * differ in length.
 */
function slotPadding(slot: number, service: ServiceView | undefined): number {
  const digits = service?.replicas === undefined ? 0 : String(service.replicas).length;
  return Math.max(0, digits - String(slot).length);
}
