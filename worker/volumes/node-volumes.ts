import { CheckpointReclaimer } from '../backups/checkpoint-reclaimer.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { DiskRoom, Reclaimer } from '../../common/ports/disk-room.ts';
import type { EngineApi } from '../../common/ports/engine-api.ts';
import type { Log } from '../../common/ports/log.ts';
import type { RpcHandler } from '../../common/ports/rpc.ts';
import type { StreamHandler } from '../../common/ports/streams.ts';
import type { VolumeCopier } from '../../proto/ports/volume-copier.ts';
import type { VolumeHost, VolumeRemovals } from '../../proto/ports/volume-host.ts';
import type { TemplateNode } from '../../common/pure/template/task-context.ts';
import { nodeVolumesHandlers, volumeHomesClient } from '../../proto/rpc/volumes.ts';
import { BackupServer, type BackupServerParts } from '../backups/backup-server.ts';
import type { BackupPorts } from '../backups/port.ts';
import { Inventory } from './inventory.ts';
import { LocalCopies } from './local-copies.ts';
import { moveDestination } from './moves/move-destination.ts';
import { moveSource } from './moves/move-source.ts';
import { StartGuard } from './start-guard.ts';
import { NodeTrees, type NodeTreesParts } from './trees/node-trees.ts';
import type { TreeHost } from './trees/port.ts';
import type { TreeManager } from './trees/tree-client.ts';
import { VolumeServer, type VolumeServerParts } from './volume-server.ts';
import { moveConversion } from './moves/conversion.ts';
import { NodePairs } from './node-pairs.ts';
import type { PairVolumes } from '../../proto/ports/pair-volumes.ts';
import type { StandbyHost } from '../../proto/ports/standby-host.ts';
import { watchFrozen } from '../backups/leftover-pauses.ts';
import { TaskDatabases } from './task-databases.ts';
import { retryingHost } from './retrying-host.ts';

/** How long `docker volume rm` or `prune` waits for the managers. */
const reportMs = 5_000;

/** The ports through which a worker reaches its volumes. They are part of `WorkerParts`. */
export interface VolumePorts {
  /** Without it, the node lacks the capability `volumes`. */
  readonly volumeHost?: VolumeHost | undefined;
  /** Without it, the node takes no part in moves. */
  readonly volumeCopier?: VolumeCopier | undefined;
  /** Without them, the node refuses backup jobs. */
  readonly backupPorts?: BackupPorts | undefined;
  /** Without it, the node lacks the capability `file-trees`. */
  readonly treeHost?: TreeHost | undefined;
  /** Without it, the node lacks the capability `standbys`. */
  readonly standbyHost?: StandbyHost | undefined;
}

export interface NodeVolumesParts extends VolumePorts {
  readonly nodeId: string;
  readonly engine: EngineApi;
  readonly logKeeper?: VolumeServerParts['logKeeper'];
  readonly room: DiskRoom;
  /** Reaches the session's manager, and opens streams to other nodes. */
  readonly cluster: TreeManager;
  readonly pushedArchive: BackupServerParts['pushedArchive'];
  readonly loadPushed: BackupServerParts['loadPushed'];
  readonly prepareOffline: BackupServerParts['prepareOffline'];
  readonly pull: VolumeServerParts['pull'];
  readonly tasks: NodeTreesParts['tasks'];
  readonly clock: Clock;
  readonly log: Log;
  /** The node's values for templates. */
  readonly node: () => TemplateNode;
  /** Called when the inventory has changed. */
  readonly inventoryChanged: () => void;
}

/** Everything that a worker does with volumes. */
export interface NodeVolumes extends VolumeRemovals {
  readonly inventory: Inventory;
  readonly guard: StartGuard;
  /** See `NodeDescription.frozenContainers`. */
  readonly frozen: { readonly ids: readonly string[] };
  readonly databases: TaskDatabases | undefined;
  readonly logShippers: BackupServer['shippers'] | undefined;
  readonly trees: NodeTrees | undefined;
  readonly pairs: PairVolumes | undefined;
  readonly reclaimers: readonly Reclaimer[];
  readonly calls: readonly RpcHandler[];
  readonly streams: readonly StreamHandler[];
  /** Background jobs that run as long as the agent does. */
  readonly jobs: readonly ((signal: AbortSignal) => Promise<void>)[];
}

/** Wires the node's side of volume homes, moves and backups. */
export function nodeVolumes(parts: NodeVolumesParts): NodeVolumes | undefined {
  const { volumeHost: host, backupPorts, standbyHost, nodeId, clock, log } = parts;
  if (host === undefined) return undefined;
  const changed = (): void => {
    pairs?.refresh();
    parts.inventoryChanged();
  };
  const refresh = (): void => inventory.refresh();
  const databases =
    host.databases && new TaskDatabases({ host: host.databases, clock, log, changed: refresh });
  const shadows = backupPorts && new CheckpointReclaimer({ ...parts, ...backupPorts, refresh });
  const inventory: Inventory = new Inventory({ ...parts, databases, shadows, host, changed });
  const copies = new LocalCopies({ ...parts, host: retryingHost(host, clock), changed: refresh });
  const pairs =
    standbyHost && host.pairs && new NodePairs({ ...parts, host: host.pairs, standbyHost, copies });
  const backups = backupPorts && new BackupServer({ ...parts, ...backupPorts, copies });
  const repair = backups?.repair;
  const guard = new StartGuard({ copies, repair, node: parts.node, log });
  const server = new VolumeServer({ ...parts, copies, pairs, files: backupPorts?.files });
  const calls = nodeVolumesHandlers(server);
  const streams: StreamHandler[] = [];
  const jobs = [
    (signal: AbortSignal) => inventory.run(signal),
    (signal: AbortSignal) => server.slowWalks.run(signal),
  ];
  const move = parts.volumeCopier && { copies, copier: parts.volumeCopier, repair, clock };
  if (move !== undefined) streams.push(moveSource(move), moveDestination(move));
  if (move && pairs) streams.push(moveConversion({ ...move, nodeId, pairs }));
  const frozen: { ids: readonly string[] } = { ids: [] };
  if (backupPorts && backups) {
    streams.push(backups);
    jobs.push(
      (signal) => backups.cleanUp(signal),
      (signal) => backups.sweep(signal),
      (signal) => backups.shippers.run(signal),
      (signal) => watchFrozen({ ...backupPorts, clock, changed }, frozen, signal),
    );
  }
  const trees = parts.treeHost && new NodeTrees({ ...parts, host: parts.treeHost, volumes: host });
  for (const part of [pairs, trees, databases]) if (part) jobs.push((signal) => part.run(signal));
  const cachedTrees = parts.treeHost?.reclaimer?.(async (signal) =>
    (await host.users(signal)).flatMap(({ mounts }) => mounts),
  );
  return {
    ...volumeRemovals(parts, host),
    inventory,
    guard,
    frozen,
    databases,
    logShippers: backups?.shippers,
    trees,
    pairs,
    reclaimers: [cachedTrees, backupPorts?.caches, shadows].flatMap((one) => one ?? []),
    calls,
    streams,
    jobs,
  };
}

function volumeRemovals(parts: NodeVolumesParts, host: VolumeHost): VolumeRemovals {
  const reportRemoval = async (name: string, signal: AbortSignal): Promise<void> => {
    const client = volumeHomesClient(parts.cluster.manager());
    await client.reportRemoval({ name }, { signal, deadlineMs: reportMs });
  };
  const hasStandby = async (name: string, signal: AbortSignal): Promise<boolean> =>
    (await host.pairs?.isExposed(name, signal)) === true;
  const declaredAmong: VolumeRemovals['declaredAmong'] = async (names, signal) => {
    const client = volumeHomesClient(parts.cluster.manager());
    return (await client.declaredVolumes({ names }, { signal, deadlineMs: reportMs })).names;
  };
  return { reportRemoval, hasStandby, declaredAmong };
}
