import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { EngineApi } from '../../../common/ports/engine-api.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { ConsensusPort } from '../../../manager/consensus/port.ts';
import type { ManagerParts } from '../../../manager/parts.ts';
import type { PublishedPorts } from '../../../worker/proxy/port.ts';
import type { WorkerParts } from '../../../worker/worker.ts';

/**
 * Hooks with which a test injects a buggy component into every daemon, to check that the simulator
 * detects it.
 */
export interface PlantedParts {
  readonly engine: (engine: EngineApi) => EngineApi;
  readonly channel: (channel: RpcChannel) => RpcChannel;
  readonly publishedPorts: (ports: PublishedPorts) => PublishedPorts;
  /** Wraps the API that a manager's users call. */
  readonly api: (api: ClusterApi) => ClusterApi;
  readonly managerParts: Partial<ManagerParts>;
  /** Wraps a worker's ports for volumes. */
  readonly volumeParts: (parts: Partial<WorkerParts>) => Partial<WorkerParts>;
  /**
   * Wraps the port between a manager's main thread and its consensus thread.
   * @param index the index of the manager's machine
   */
  readonly consensus: (port: ConsensusPort, index: number) => ConsensusPort;
}

export const noPlantedParts: PlantedParts = {
  engine: (engine) => engine,
  channel: (channel) => channel,
  publishedPorts: (ports) => ports,
  api: (api) => api,
  managerParts: {},
  volumeParts: (parts) => parts,
  consensus: (port) => port,
};
