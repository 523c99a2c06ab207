import type { ContainerSummary, EngineApi, NetworkDetails } from '../../common/ports/engine-api.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { networkIdLabel } from '../../common/pure/net/network-kinds.ts';
import { parseCidr, subnetsOverlap } from '../../common/pure/net/ipv4.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import { unlessCode } from '../../common/run/failures.ts';
import {
  engineName,
  networkBody,
  readBridge,
  type Bridge,
  type BridgeStyle,
} from './bridge-body.ts';
import { flushedRules } from './engine-rules.ts';

/** Maximum number of containers listed in an error message. */
const shownContainers = 5;

/** Creates, lists and removes the cluster's networks on the node's engine. Holds no state. */
export class Bridges {
  readonly #engine: EngineApi;
  readonly #nodeId: string;
  readonly #subnetRefusal: (network: NodeNetwork) => string | undefined;

  /** @param subnetRefusal why a network's subnet must not be used on this host, if so */
  constructor(
    engine: EngineApi,
    nodeId: string,
    subnetRefusal: (network: NodeNetwork) => string | undefined = () => undefined,
  ) {
    this.#engine = engine;
    this.#nodeId = nodeId;
    this.#subnetRefusal = subnetRefusal;
  }

  /** Lists all Shoal bridges on the engine, including those of other nodes and earlier clusters. */
  async list(signal: AbortSignal): Promise<Bridge[]> {
    return (await this.#engine.listNetworks({ label: [networkIdLabel] }, signal)).map(readBridge);
  }

  /**
   * Returns the network's bridge, and creates it if there is none.
   * @throws ShoalError `engineRefused` when another network, of the engine or of the host, has its name or its subnet; `tooBusy` while that is a
   * removed network whose tasks are still stopping
   */
  async ensure(network: NodeNetwork, style: BridgeStyle, signal: AbortSignal): Promise<Bridge> {
    const found = await this.#find(engineName(network), signal);
    if (found !== undefined) {
      if (isSame(found, network)) return readBridge(found);
      await this.#removeStale(found, signal);
    }
    if (network.localDriver === '') {
      const reason = this.#subnetRefusal(network);
      if (reason !== undefined) throw refusal(reason);
      await this.#freeSubnet(network, signal);
    }
    return await this.create(network, style, signal);
  }

  /** Creates the bridge without the checks of `ensure`: for one that existed a moment ago. */
  async create(network: NodeNetwork, style: BridgeStyle, signal: AbortSignal): Promise<Bridge> {
    const body = networkBody(network, this.#nodeId, style);
    try {
      await this.#engine.createNetwork(body, signal);
    } catch (error) {
      if (!isShoalError(error, 'conflict')) throw explained(error, network);
    }
    const made = await this.#find(body.Name, signal);
    if (made === undefined || !isSame(made, network))
      throw refusal(
        `network ${body.Name} was replaced or removed on the engine during its creation`,
      );
    if (network.attachable) await this.#reconnectStopped(body.Name, signal);
    return readBridge(made);
  }

  /** @returns false when the engine refuses, as it does while a container runs on the bridge */
  async remove({ engineId }: Bridge, signal: AbortSignal): Promise<boolean> {
    try {
      await this.#engine.removeNetwork(engineId, signal);
      return true;
    } catch (error) {
      if (!isShoalError(error) || error.code === 'engineUnavailable') throw error;
      return error.code === 'notFound';
    }
  }

  /** Removes the node's bridges, for a node that leaves. As in swarm mode, containers that are still attached are disconnected and keep running. */
  async removeAll(signal: AbortSignal): Promise<void> {
    for (const bridge of await this.list(signal)) {
      if (bridge.owner === this.#nodeId) await this.#disconnectAll(bridge, signal);
      if (bridge.owner === '' || bridge.owner === this.#nodeId) await this.remove(bridge, signal);
    }
  }

  /**
   * Takes the containers that are no tasks off the bridge of a removed network: their addresses are released, and a later network may get the bridge's name.
   * A stopped one then refers to the removed network's id, so its start fails with "network not found", as in swarm mode. One that runs has started during the removal.
   */
  async detachPlain({ network }: Bridge, signal: AbortSignal): Promise<void> {
    const name = engineName(network);
    for (const container of await this.#engine.listContainers({ network: [name] }, signal)) {
      if (container.Labels[taskLabels.taskId] !== undefined) continue;
      if (isStoppedPlain(container))
        await this.#engine
          .connectNetwork(network.id, container.Id, {}, signal)
          .catch(ignoreRefusal);
      await this.#engine.forceDisconnect(name, container.Id, signal).catch(ignoreRefusal);
    }
  }

  /** True when a container on the bridge runs or is about to. */
  async isInUse({ network }: Bridge, signal: AbortSignal): Promise<boolean> {
    const containers = await this.#engine.listContainers(
      { network: [engineName(network)] },
      signal,
    );
    return containers.some(({ State: state }) => state !== 'exited' && state !== 'dead');
  }

  /** The process ids of the containers that run on the bridge, by address. */
  async containerPids({ engineId }: Bridge, signal: AbortSignal): Promise<Map<string, number>> {
    const pids = new Map<string, number>();
    const containers = (await this.#find(engineId, signal))?.Containers ?? {};
    for (const [id, { IPv4Address }] of Object.entries(containers)) {
      const details = await unlessCode('notFound', this.#engine.inspectContainer(id, signal));
      const pid = details?.State.Pid ?? 0;
      if (pid > 0) pids.set(IPv4Address.split('/')[0] ?? '', pid);
    }
    return pids;
  }

  /** A stopped container remembers the engine's id of a pruned bridge, and would never start again. Connecting it replaces that id. */
  async #reconnectStopped(name: string, signal: AbortSignal): Promise<void> {
    for (const container of await this.#engine.listContainers({ network: [name] }, signal)) {
      const address = container.FixedAddresses[name];
      if (address === undefined || (container.State !== 'exited' && !isStoppedPlain(container)))
        continue;
      const endpoint = { IPAMConfig: { IPv4Address: address } };
      await this.#engine.connectNetwork(name, container.Id, endpoint, signal).catch(ignoreRefusal);
    }
  }

  async #disconnectAll({ network }: Bridge, signal: AbortSignal): Promise<void> {
    const name = engineName(network);
    for (const { Id: id } of await this.#engine.listContainers({ network: [name] }, signal))
      await this.#engine.forceDisconnect(name, id, signal).catch(ignoreRefusal);
  }

  /**
   * Removes bridges that overlap the network's subnet. Subnets are unique in a cluster, so such a
   * bridge belongs to a removed network.
   */
  async #freeSubnet({ id, subnet }: NodeNetwork, signal: AbortSignal): Promise<void> {
    const wanted = parseCidr(subnet);
    for (const bridge of await this.list(signal)) {
      const other = parseCidr(bridge.network.subnet);
      if (wanted === undefined || other === undefined || bridge.network.id === id) continue;
      if (bridge.network.localDriver !== '' || !subnetsOverlap(wanted, other)) continue;
      await this.#requireNoTasks(bridge, signal);
      await this.remove(bridge, signal);
    }
  }

  /**
   * Throws `tooBusy` while tasks of a removed network are still stopping on its bridge, so that a
   * new network that replaces it waits instead of failing.
   */
  async #requireNoTasks({ network }: Bridge, signal: AbortSignal): Promise<void> {
    const label = [`${taskLabels.nodeId}=${this.#nodeId}`];
    const tasks = await this.#engine.listContainers(
      { network: [engineName(network)], label },
      signal,
    );
    if (!tasks.some(({ State: state }) => state === 'running')) return;
    const message = `tasks of the removed network ${network.name} are still stopping on this node`;
    throw new ShoalError('tooBusy', message);
  }

  async #find(name: string, signal: AbortSignal): Promise<NetworkDetails | undefined> {
    return await unlessCode('notFound', this.#engine.inspectNetwork(name, signal));
  }

  /**
   * Removes the bridge of a removed network or an earlier cluster. A user's own network is never
   * removed.
   */
  async #removeStale(found: NetworkDetails, signal: AbortSignal): Promise<void> {
    if (!Object.hasOwn(found.Labels, networkIdLabel)) {
      throw refusal(
        `network ${found.Name} exists on the engine and is not a network of this cluster`,
      );
    }
    const bridge = readBridge(found);
    await this.#requireNoTasks(bridge, signal);
    if (!(await this.remove(bridge, signal))) throw refusal(leftover(found));
  }
}

/**
 * Builds the error message that lists containers left over from an earlier cluster and says how to
 * remove them.
 */
function leftover({ Name: name, Containers: containers }: NetworkDetails): string {
  const names = Object.values(containers).map((container) => container.Name);
  const shown = names.slice(0, shownContainers).join(' ');
  const more = names.length > shownContainers ? ` and ${names.length - shownContainers} more` : '';
  return (
    `network ${name} of an earlier cluster is still used by ${shown}${more}: ` +
    `remove them with "docker rm -f $(docker ps -aq --filter network=${name})"`
  );
}

/** True for a container that is no task and does not run. One whose first start has failed is still `created`. */
function isStoppedPlain({ State, Labels }: ContainerSummary): boolean {
  return ['created', 'exited'].includes(State) && Labels[taskLabels.taskId] === undefined;
}

function isSame(found: NetworkDetails, network: NodeNetwork): boolean {
  const { id, subnet, gateway } = readBridge(found).network;
  if (id !== network.id) return false;
  return network.localDriver !== '' || (subnet === network.subnet && gateway === network.gateway);
}

/**
 * Adds the network's name and subnet to an engine error, because "Pool overlaps …" names neither.
 */
function explained(error: unknown, { name, subnet }: NodeNetwork): unknown {
  if (!isShoalError(error) || error.code === 'engineUnavailable') return error;
  const lacksChain = /Chain 'DOCKER[\w-]*' does not exist|DOCKER.*No chain\/target/s.test(
    error.message,
  );
  const cause = lacksChain ? flushedRules : error.message;
  return refusal(`network ${name}${subnet === '' ? '' : ` (${subnet})`}: ${cause}`, error);
}

function ignoreRefusal(error: unknown): void {
  if (!isShoalError(error) || error.code === 'engineUnavailable') throw error;
}

function refusal(message: string, cause?: unknown): ShoalError {
  return new ShoalError('engineRefused', message, { cause });
}
