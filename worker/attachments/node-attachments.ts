import type { RpcChannel } from '../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { withDeadline, withStallLimit } from '../../common/run/deadline.ts';
import type { NodeAttachment } from '../../proto/gen/attachments.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import { type AttachmentSpec, newAttachmentSpec } from '../../proto/gen/specs.ts';
import { SessionClient } from './session-client.ts';
import type {
  AttachRequest,
  BridgedNetwork,
  ContainerAttachments,
  EndpointRequest,
  EngineOutcome,
} from './port.ts';
import { AttachmentReconciler, type ReconcilerParts } from './reconciler.ts';
import { deadlines } from '../deadlines.ts';

/** How long a request waits for a reconcile pass, milliseconds. */
const syncWaitMs = 3000;

export interface NodeAttachmentsParts extends Omit<ReconcilerParts, 'link'> {
  /** The overlay networks of the last topology that this node received. */
  readonly networks: () => readonly NodeNetwork[];
  /** Resolves once this node's routes and DNS know the attachment. */
  readonly whenRouted: (attachmentId: string, signal: AbortSignal) => Promise<void>;
}

/** Attaches this node's standalone containers to attachable overlay networks. */
export class NodeAttachments implements ContainerAttachments {
  readonly #parts: NodeAttachmentsParts;
  readonly #link = new SessionClient();
  readonly #reconciler: AttachmentReconciler;

  constructor(parts: NodeAttachmentsParts) {
    this.#parts = parts;
    this.#reconciler = new AttachmentReconciler({ ...parts, link: this.#link });
  }

  /** Reconciles the node's attachments with the engine's containers until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    await this.#reconciler.run(signal);
  }

  /** Called for each new session. `signal` aborts with the session. */
  sessionOpened(channel: RpcChannel, signal: AbortSignal): void {
    this.#link.open(channel, signal);
    this.#reconciler.requestPass();
  }

  knownNetworks(): readonly BridgedNetwork[] {
    return this.#parts
      .networks()
      .filter(({ ingress }) => !ingress)
      .map((network) => this.bridged(network));
  }

  bridged(network: NodeNetwork): BridgedNetwork {
    return { network, engineName: this.#parts.bridges.engineName(network) };
  }

  held(): readonly AttachmentSpec[] {
    return this.#reconciler.held;
  }

  async findNetwork(ref: string, signal: AbortSignal): Promise<BridgedNetwork | undefined> {
    const { clock, networks } = this.#parts;
    const isKnown = networks().some(({ id, name }) => name === ref || id.startsWith(ref));
    if (!isKnown && this.#link.client === undefined) return undefined;
    const durationMs = isKnown ? deadlines.attachMs : deadlines.unknownNameMs;
    try {
      const { network } = await withStallLimit({ clock, durationMs, signal }, async (inner) => {
        const client = await this.#link.connected(inner);
        return await client.findNetwork({ ref }, { signal: inner });
      });
      return network && this.bridged(network);
    } catch (error) {
      if (signal.aborted || !isShoalError(error) || error.code === 'ambiguous') throw error;
      if (!isKnown || error.code === 'notFound') return undefined;
      throw noManager(ref, error);
    }
  }

  async isStack(name: string, signal: AbortSignal): Promise<boolean | undefined> {
    try {
      const options = { signal, deadlineMs: deadlines.unknownNameMs };
      return (await this.#link.client?.findStack({ name }, options))?.deployed;
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      return undefined;
    }
  }

  async attach<Result>(
    request: AttachRequest,
    use: (addresses: ReadonlyMap<string, string>) => Promise<EngineOutcome<Result>>,
    signal: AbortSignal,
  ): Promise<Result> {
    try {
      return await this.#attach(request, use, signal);
    } finally {
      await this.sync(signal);
    }
  }

  async sync(signal: AbortSignal): Promise<void> {
    this.#reconciler.requestPass();
    const deadline = { clock: this.#parts.clock, durationMs: syncWaitMs, signal };
    await withDeadline(deadline, (inner) => this.#reconciler.awaitPass(inner)).catch(
      () => undefined,
    );
  }

  async #attach<Result>(
    request: AttachRequest,
    use: (addresses: ReadonlyMap<string, string>) => Promise<EngineOutcome<Result>>,
    signal: AbortSignal,
  ): Promise<Result> {
    const { bridges, whenRouted } = this.#parts;
    const { endpoints, nameservers } = request;
    using reservations = new DisposableStack();
    const ids: string[] = [];
    const addresses = new Map<string, string>();
    const abandon = (): void => {
      for (const id of ids) this.#reconciler.abandon(id);
    };
    try {
      for (const endpoint of endpoints) {
        const reservation = { networkId: endpoint.network.id, address: endpoint.address };
        reservations.use(this.#reconciler.reserve(reservation));
        const { id, address } = await this.#allocate(request, endpoint, signal);
        reservation.address = address;
        ids.push(id);
        addresses.set(endpoint.network.id, address);
        await bridges.ensure(endpoint.network, signal);
      }
      for (const id of ids) await whenRouted(id, signal);
      // During a long wait, a bridge may have been removed as unused.
      for (const { network } of endpoints) await bridges.ensure(network, signal);
    } catch (error) {
      abandon();
      // The API reports every `timeout` with Docker's fixed text, which would hide the cause.
      if (!isShoalError(error, 'timeout')) throw error;
      throw new ShoalError('unavailable', `cannot attach the container: ${error.message}`, {
        cause: error,
      });
    }
    // If `use` throws, the engine may still create the container. The reconciler then waits for it.
    const { result, containerId } = await use(addresses);
    if (containerId === undefined) abandon();
    else {
      for (const { network, aliases } of endpoints)
        this.#reconciler.remember(containerId, network.id, { aliases, nameservers });
    }
    return result;
  }

  async #allocate(
    { containerName, nameservers }: AttachRequest,
    { network, address, aliases }: EndpointRequest,
    signal: AbortSignal,
  ): Promise<NodeAttachment> {
    const { client } = this.#link;
    if (client === undefined) throw noManager(network.name);
    const spec = newAttachmentSpec({ networkId: network.id, containerName, aliases, nameservers });
    return await client.attach({ spec, address }, { signal });
  }
}

function noManager(network: string, cause?: unknown): ShoalError {
  return new ShoalError(
    'unavailable',
    `cannot attach to network ${network}: this node cannot reach a manager to allocate an address`,
    { cause },
  );
}
