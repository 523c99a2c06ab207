import type { Clock } from '../../common/ports/clock.ts';
import type { ContainerSummary, EngineApi, EngineEvent } from '../../common/ports/engine-api.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { EndpointSet } from '../../proto/gen/dispatcher.ts';
import { followEngineEvents } from './engine-events.ts';

const actions = ['start', 'die', 'destroy', 'connect', 'disconnect'];

/**
 * Delay before the container list is read again, because it can lag behind the engine's events.
 * Also the retry delay after a failure. In milliseconds.
 */
const settleMs = 1000;

export interface StoppedAttachmentsParts {
  readonly nodeId: string;
  readonly engine: EngineApi;
  readonly clock: Clock;
}

/** Finds this node's attachments whose container has stopped or is gone. It needs no manager, and no engine while there are no attachments. */
export class StoppedAttachments {
  readonly #parts: StoppedAttachmentsParts;
  readonly #due = new Wakeup();
  /** Addresses by attachment id. */
  #addresses: ReadonlyMap<string, string> = new Map();
  /** Ids of the attachments that have had a container. */
  #used: ReadonlySet<string> = new Set();
  #containerIds: ReadonlySet<string> = new Set();
  #stopped: ReadonlySet<string> = new Set();
  #hasNews = false;

  constructor(parts: StoppedAttachmentsParts) {
    this.#parts = parts;
  }

  /**
   * The ids of attachments whose container has stopped. A container that has not started yet is
   * excluded, so that its names resolve as soon as it runs.
   */
  get stopped(): ReadonlySet<string> {
    return this.#stopped;
  }

  /** Extracts this node's attachments from the complete list of endpoint sets. */
  follow(sets: Iterable<EndpointSet>): void {
    const addresses = new Map<string, string>();
    for (const { serviceId, members } of sets) {
      const [member] = members;
      if (member?.id === serviceId && member.nodeId === this.#parts.nodeId)
        addresses.set(serviceId, member.addresses[0]?.address.split('/')[0] ?? '');
    }
    if (new Set(addresses.keys()).symmetricDifference(this.#addresses).size === 0) return;
    this.#addresses = addresses;
    this.#noteNews();
  }

  /** @param changed is called when `stopped` has changed */
  async run(changed: () => void, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#addresses.size === 0) await this.#due.wait(signal);
      else await this.#watch(changed, signal);
    }
  }

  /** Watches the engine's containers until the node has no attachments left. */
  async #watch(changed: () => void, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const events = {
      ...this.#parts,
      actions,
      subscribed: (): void => {
        this.#noteNews();
      },
      handle: (event: EngineEvent): void => {
        if (this.#isRelevant(event)) this.#noteNews();
      },
    };
    await using group = new TaskGroup(signal);
    group.spawn('attachment events', (inner) => followEngineEvents(events, inner));
    while (this.#addresses.size > 0 && !group.signal.aborted) {
      const hadNews = this.#hasNews;
      this.#hasNews = false;
      const containers = await this.#list(signal);
      if (containers !== undefined && this.#take(containers)) changed();
      if (containers !== undefined && !hadNews) await this.#due.wait(group.signal);
      else
        await withDeadline({ clock, durationMs: settleMs, signal }, (inner) =>
          this.#due.wait(inner),
        );
    }
  }

  #noteNews(): void {
    this.#hasNews = true;
    this.#due.notify();
  }

  /** Network events carry no labels. A `connect` counts only if it may have revived an attachment. */
  #isRelevant({ Type, Action, Actor }: EngineEvent): boolean {
    if (Type !== 'network') return Actor.Attributes[taskLabels.taskId] === undefined;
    if (Action === 'connect') return this.#stopped.size > 0;
    return this.#containerIds.has(Actor.Attributes['container'] ?? '');
  }

  async #list(signal: AbortSignal): Promise<readonly ContainerSummary[] | undefined> {
    // The executor already logs that the engine is unavailable.
    return await orUndefined(this.#parts.engine.listContainers({}, signal));
  }

  /** Recomputes `stopped` from the engine's container list. @returns true when it has changed */
  #take(containers: readonly ContainerSummary[]): boolean {
    const used = new Set<string>();
    const stopped = new Set<string>();
    const containerIds = new Set<string>();
    for (const [id, address] of this.#addresses) {
      const users = containers.filter((one) => Object.values(one.FixedAddresses).includes(address));
      if (users.length === 0 && !this.#used.has(id)) continue;
      used.add(id);
      for (const { Id } of users) containerIds.add(Id);
      if (!users.some(({ State }) => ['created', 'running', 'paused'].includes(State)))
        stopped.add(id);
    }
    const isChanged = stopped.symmetricDifference(this.#stopped).size > 0;
    this.#used = used;
    this.#stopped = stopped;
    this.#containerIds = containerIds;
    return isChanged;
  }
}
