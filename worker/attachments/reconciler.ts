import type { Clock } from '../../common/ports/clock.ts';
import type { ContainerSummary, EngineApi, EngineEvent } from '../../common/ports/engine-api.ts';
import type { Log } from '../../common/ports/log.ts';
import { equalBytes } from '../../common/pure/text/bytes.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { NodeAttachment } from '../../proto/gen/attachments.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import { encodeAttachmentSpec, newAttachmentSpec } from '../../proto/gen/specs.ts';
import type { AttachmentSpec } from '../../proto/gen/specs.ts';
import type { AttachmentsClient } from '../../proto/rpc/attachments.ts';
import { followEngineEvents } from './engine-events.ts';
import type { SessionClient } from './session-client.ts';
import { nameOf, ownerOf } from './owner.ts';

/** Interval between passes while the node has attachments: the engine reports no event when a stopped container is disconnected. Milliseconds. */
const pollMs = 30_000;
/** Wait after a pass that failed, milliseconds. */
const retryMs = 2000;
/** How long an address is kept for a container that the engine may still be creating, milliseconds. */
const creationGraceMs = 60_000;

/** The bridges of the cluster's networks on this node's engine. */
export interface AttachmentBridges {
  engineName(network: NodeNetwork): string;
  ensure(network: NodeNetwork, signal: AbortSignal): Promise<void>;
}

export interface ReconcilerParts {
  readonly engine: EngineApi;
  readonly link: SessionClient;
  readonly bridges: AttachmentBridges;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * An address that an API request in progress is using, and that the reconciler must not release.
 */
export interface Reservation {
  readonly networkId: string;
  /** The reserved address. Empty until the manager has allocated it. */
  address: string;
}

/** A container's aliases and DNS servers on an overlay network, which the engine does not store. */
type DnsSettings = Pick<AttachmentSpec, 'aliases' | 'nameservers'>;

interface Pass {
  readonly client: AttachmentsClient;
  readonly containers: readonly ContainerSummary[];
  /** Reservations that existed before `containers` was read. */
  readonly reserved: readonly Reservation[];
  readonly signal: AbortSignal;
}

/**
 * Makes this node's attachments match the engine's containers: it records each container's id and name, and releases an address once no
 * container has it. The node stores nothing for this; an attachment and its container are matched by network and address.
 *
 * A pass reads the attachments first and the containers second, and its writes are conditional on the versions it read. So a pass never
 * releases the address of a container that is being created.
 */
export class AttachmentReconciler {
  readonly #parts: ReconcilerParts;
  readonly #wakeup = new Wakeup();
  readonly #reservations = new Set<Reservation>();
  /** By attachment id: when the address is released if no container has appeared. */
  readonly #releaseAtMs = new Map<string, number>();
  /** The DNS settings of attached containers, by container id and then network id. */
  readonly #dnsSettings = new Map<string, Map<string, DnsSettings>>();
  /** The host names of attached containers, by container id. Empty for the default, the short id. */
  readonly #hostnames = new Map<string, string>();
  #held: readonly AttachmentSpec[] = [];
  #nextPass = Promise.withResolvers<void>();
  /** Until this time a manager may still commit an attachment whose response was lost. */
  #uncertainUntilMs = 0;

  constructor(parts: ReconcilerParts) {
    this.#parts = parts;
  }

  get held(): readonly AttachmentSpec[] {
    return this.#held;
  }

  /** Runs passes until `signal` aborts. A node without attachments neither polls nor follows the engine. */
  async run(signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    group.spawn('attachment passes', (inner) => this.#runPasses(group, inner));
    await group.settle();
  }

  requestPass(): void {
    this.#wakeup.notify();
  }

  /** Resolves after a pass that began after this call, whether it succeeded or not. @throws the reason of `signal` */
  async awaitPass(signal: AbortSignal): Promise<void> {
    this.requestPass();
    await awaitSignal(this.#nextPass.promise, signal);
  }

  /** Protects the address from release until the result is disposed. */
  reserve(reservation: Reservation): Disposable {
    this.#reservations.add(reservation);
    return {
      [Symbol.dispose]: () => {
        this.#reservations.delete(reservation);
        this.#uncertainUntilMs = this.#parts.clock.nowMs() + creationGraceMs;
        this.requestPass();
      },
    };
  }

  /** Records the aliases and nameservers that apply when this container owns its address. */
  remember(containerId: string, networkId: string, settings: DnsSettings): void {
    this.#dnsSettings.getOrInsertComputed(containerId, () => new Map()).set(networkId, settings);
  }

  /**
   * Marks an attachment whose container will never be created, so that the next pass releases its
   * address without waiting.
   */
  abandon(attachmentId: string): void {
    this.#releaseAtMs.set(attachmentId, 0);
  }

  async #runPasses(group: TaskGroup, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    let events: AbortController | undefined;
    let waitMs: number | undefined;
    while (!signal.aborted) {
      if (waitMs === undefined) await this.#wakeup.wait(signal);
      else await this.#wakeup.waitUpTo({ clock, durationMs: waitMs, signal });
      if (signal.aborted) return;
      const pass = this.#nextPass;
      this.#nextPass = Promise.withResolvers();
      waitMs = await this.#tryPass(signal);
      pass.resolve();
      if (this.#held.length > 0) events ??= this.#followEngine(group);
      else {
        events?.abort();
        events = undefined;
      }
    }
  }

  #followEngine(group: TaskGroup): AbortController {
    const stop = new AbortController();
    const parts = {
      ...this.#parts,
      actions: ['start', 'rename', 'destroy', 'disconnect'],
      subscribed: (): void => {
        this.requestPass();
      },
      handle: (event: EngineEvent): void => {
        if (this.#isRelevant(event)) this.requestPass();
      },
    };
    group.spawn('attachment events', async (signal) => {
      try {
        await followEngineEvents(parts, AbortSignal.any([signal, stop.signal]));
      } catch (error) {
        if (!stop.signal.aborted) throw error;
      }
    });
    return stop;
  }

  #isRelevant({ Type, Actor }: EngineEvent): boolean {
    const id = Type === 'network' ? (Actor.Attributes['container'] ?? '') : Actor.ID;
    return this.#dnsSettings.has(id) || this.#held.some(({ containerId }) => containerId === id);
  }

  /**
   * Runs one reconcile pass. @returns the delay before the next pass, or undefined to wait until
   * one is requested
   */
  async #tryPass(signal: AbortSignal): Promise<number | undefined> {
    const { link, clock, log } = this.#parts;
    if (link.client === undefined) return undefined;
    try {
      await this.#pass(link.client, signal);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      log.at('debug', 'cannot reconcile network attachments; retrying', { error });
      return retryMs;
    }
    return this.#held.length > 0 || clock.nowMs() < this.#uncertainUntilMs ? pollMs : undefined;
  }

  async #pass(client: AttachmentsClient, signal: AbortSignal): Promise<void> {
    const remembered = [...this.#dnsSettings.keys()];
    const waiting = [...this.#releaseAtMs.keys()];
    const { attachments, networks } = await client.listAttachments({}, { signal });
    const reserved = [...this.#reservations];
    const containers =
      attachments.length === 0 ? [] : await this.#parts.engine.listContainers({}, signal);
    const held: AttachmentSpec[] = [];
    const pass = { client, containers, reserved, signal };
    for (const network of networks) {
      const own = attachments.filter(({ spec }) => spec?.networkId === network.id);
      held.push(...(await this.#reconcileNetwork(network, own, pass)));
    }
    this.#held = held;
    for (const id of remembered)
      if (!containers.some(({ Id }) => Id === id)) this.#dnsSettings.delete(id);
    for (const id of this.#hostnames.keys())
      if (!containers.some(({ Id }) => Id === id)) this.#hostnames.delete(id);
    for (const id of waiting)
      if (!attachments.some((attachment) => attachment.id === id)) this.#releaseAtMs.delete(id);
  }

  /** @returns the specs of the attachments that remain */
  async #reconcileNetwork(
    network: NodeNetwork,
    attachments: readonly NodeAttachment[],
    pass: Pass,
  ): Promise<readonly AttachmentSpec[]> {
    const engineName = this.#parts.bridges.engineName(network);
    const held: AttachmentSpec[] = [];
    for (const attachment of attachments) {
      const owner = ownerOf(attachment, engineName, pass.containers);
      const { id, version, spec = newAttachmentSpec() } = attachment;
      if (owner !== undefined) held.push(await this.#record(attachment, owner, pass));
      else if (this.#isAwaited(attachment, pass)) held.push(spec);
      else await pass.client.detach({ id, version }, { signal: pass.signal });
    }
    if (held.length > 0) await this.#restoreBridge(network, pass.signal);
    return held;
  }

  /** The engine may have pruned the bridge of a stopped container while the daemon was down. */
  async #restoreBridge(network: NodeNetwork, signal: AbortSignal): Promise<void> {
    try {
      await this.#parts.bridges.ensure(network, signal);
    } catch (error) {
      if (!isShoalError(error, 'engineRefused')) throw error;
      this.#parts.log.at('warn', 'cannot restore the bridge of attached containers', { error });
    }
  }

  async #record(
    { id, version, spec = newAttachmentSpec() }: NodeAttachment,
    owner: ContainerSummary,
    { client, signal }: Pass,
  ): Promise<AttachmentSpec> {
    const settings = this.#dnsSettings.get(owner.Id)?.get(spec.networkId);
    const hostname = await this.#hostnameOf(owner.Id, signal);
    const aliases = [...new Set([...(settings ?? spec).aliases, ...(hostname ? [hostname] : [])])];
    const wanted = {
      ...spec,
      ...settings,
      aliases,
      containerId: owner.Id,
      containerName: nameOf(owner),
    };
    this.#releaseAtMs.delete(id);
    if (equalBytes(encodeAttachmentSpec(wanted), encodeAttachmentSpec(spec))) return spec;
    try {
      await client.updateAttachment({ id, version, spec: wanted }, { signal });
    } catch (error) {
      // One container with oversized names must not keep the others from being reconciled.
      if (!isShoalError(error, 'limitExceeded')) throw error;
      this.#parts.log.at('warn', 'cannot record the names of an attached container', { error });
    }
    return wanted;
  }

  async #hostnameOf(containerId: string, signal: AbortSignal): Promise<string | undefined> {
    try {
      if (!this.#hostnames.has(containerId)) {
        const { Hostname = '' } = await this.#parts.engine.inspectContainer(containerId, signal);
        this.#hostnames.set(containerId, Hostname === containerId.slice(0, 12) ? '' : Hostname);
      }
    } catch (error) {
      if (!isShoalError(error, 'notFound')) throw error;
    }
    return this.#hostnames.get(containerId);
  }

  /** True while a container with the attachment's address may still appear. */
  #isAwaited({ id, spec, address }: NodeAttachment, { reserved }: Pass): boolean {
    const isReserved = reserved.some(
      (other) => other.networkId === spec?.networkId && other.address === address,
    );
    if (isReserved) return true;
    if (spec?.containerId !== '') return false;
    const nowMs = this.#parts.clock.nowMs();
    const releaseAtMs = this.#releaseAtMs.getOrInsert(id, nowMs + creationGraceMs);
    return nowMs < releaseAtMs;
  }
}
