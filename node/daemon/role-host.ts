import type { EngineConnection } from '../../common/platform/engine/versioned-transport.ts';
import type { EngineVolumeClient } from '../../common/platform/engine/volume-client.ts';
import { KernelGauges } from '../../common/platform/host-gauges.ts';
import { KernelMemory } from '../../common/platform/host-memory.ts';
import { ImageArchiveFiles } from '../../common/platform/image-archive-files.ts';
import { HostResolverFiles } from '../../common/platform/resolver-files.ts';
import { TmpfsFiles } from '../../common/platform/tmpfs-files.ts';
import type { DiskRoom } from '../../common/ports/disk-room.ts';
import type { Commands } from '../../common/ports/commands.ts';
import type { EngineApi } from '../../common/ports/engine-api.ts';
import type { EngineImages } from '../../common/ports/engine-images.ts';
import type { ImageStore } from '../../common/ports/image-store.ts';
import type { RpcHandler } from '../../common/ports/rpc.ts';
import type { StreamHandler } from '../../common/ports/streams.ts';
import { invariant } from '../../common/pure/invariant.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import { newestLevel } from '../../manager/store/levels.ts';
import type { NodeDescription } from '../../proto/gen/objects.ts';
import type { CopySpec, CopyStep } from '../../proto/ports/standby-host.ts';
import type { Agent } from '../../worker/agent/agent.ts';
import { DmSnapshots } from '../../worker/backups/platform/dm-snapshots.ts';
import { NodeFloatingHost } from '../../worker/floating/host/node-floating-host.ts';
import { NodeHostFiles } from '../../worker/network/kernel/node-host-files.ts';
import type { PublishedPorts, RouteCertificates, ServiceNames } from '../../worker/proxy/port.ts';
import { bindUdp } from '../../worker/network/kernel/node-datagrams.ts';
import { NodePeerSockets } from '../../worker/probes/sockets/node-peer-sockets.ts';
import { DrbdHost } from '../../worker/standby/platform/drbd-host.ts';
import type { VolumePorts } from '../../worker/volumes/node-volumes.ts';
import { hostBackupPorts } from '../../worker/backups/platform/backup-ports.ts';
import { EngineVolumeHost } from '../../worker/volumes/platform/engine-volume-host.ts';
import { RsyncCopier } from '../../worker/volumes/platform/rsync-copier.ts';
import { readDisk } from '../../common/platform/read-disk.ts';
import { DiskOwner } from '../../worker/disk/disk-owner.ts';
import { startWorker, type WorkerParts } from '../../worker/worker.ts';
import type { DataRootPaths } from '../dataroot/data-root.ts';
import { certificateFacts, issuerFacts } from '../identity/certificate.ts';
import { dataKeyBytes } from '../identity/identity.ts';
import type { PersistedIdentity } from '../identity/persisted-identity.ts';
import type { Identity } from '../roles/identity.ts';
import type { RoleHost, WorkerSession } from '../roles/port.ts';
import { readHostPort, type Interfaces } from './addresses.ts';
import { Renewer } from './certificates/renewer.ts';
import type { ClusterNets } from './cluster-net.ts';
import { HostWatch } from './host-watch.ts';
import { loadManagerCode, type ManagerCode } from './load-manager-code.ts';
import { OwnAddress } from './own-address.ts';
import { requireManagerPorts } from './ports-check.ts';
import { renewCertificate } from './certificates/renew-request.ts';
import { EngineTreeHost } from '../../worker/volumes/platform/trees/engine-tree-host.ts';
import { RebootWatch } from './reboot-watch.ts';
import { ResticWatch } from './restic-watch.ts';
import { WarningWatch } from './warning-watch.ts';
import { hostSockets } from '../../common/platform/host-sockets.ts';
import { taskSockets } from '../../common/platform/task-sockets.ts';
import { standDown } from './sweep.ts';
import { probeDisks } from '../../common/platform/disk-probe.ts';
import { walkDirectory } from '../../common/platform/walk-directory.ts';
import { KernelProbe } from '../../worker/volumes/platform/databases/kernel-probe.ts';
import { zstd } from '../../common/platform/zstd.ts';
import type { LogKeeper } from '../../common/ports/log-keeper.ts';
import type { ManagerHostParts } from './manager-role.ts';

export interface RoleHostParts extends ManagerHostParts {
  readonly identity: PersistedIdentity;
  readonly nets: ClusterNets;
  readonly hostname: string;
  /** Shoal's version, which the node reports. */
  readonly version: string;
  /** `--advertise-addr` of the daemon; empty if it was not given. */
  readonly advertise: string;
  /** `--managers`: manager addresses (host:port) to try besides the address book. */
  readonly managersAt: readonly string[];
  /** `--address-program` */
  readonly addressProgram?: string | undefined;
  readonly interfaces: () => Interfaces;
  readonly paths: DataRootPaths;
  readonly engine: EngineApi & {
    readonly images?: EngineImages;
    readonly imageStore?: ImageStore;
    readonly volumes?: EngineVolumeClient;
    readonly connection?: EngineConnection;
  };
  readonly commands: Commands;
  readonly publishedPorts: PublishedPorts;
  readonly serviceNames: ServiceNames;
  readonly routeCertificates?: RouteCertificates | undefined;
  /** The RPCs that managers may call on this node. */
  readonly callHandlers?: readonly RpcHandler[] | undefined;
  /** The byte streams that other nodes may open to this node. */
  readonly streamHandlers?: readonly StreamHandler[] | undefined;
}

/** Connects the roles to the real host: engine, threads, sockets and keys. */
export function roleHost(parts: RoleHostParts): RoleHost {
  let code: ManagerCode | undefined;
  return {
    startWorker: (session, group) => startHostWorker(parts, session, group),
    loadManager: async () => {
      code = await loadManagerCode();
    },
    newManager: (launch) => {
      invariant(code !== undefined, 'the code of the manager is loaded');
      return new code.ManagerRole({ ...parts, ...launch, directory: parts.paths.raft });
    },
    requireManagerPorts: (listenAddress) => requireManagerPorts(readHostPort(listenAddress)),
    newAddressTracker: (ownManager, moved) =>
      new OwnAddress({ ...parts, dialer: parts.net.dialer, ownManager, moved }),
    standDown: async ({ stopsTasks }, signal) => {
      await standDown(parts, { nodeId: parts.identity.current.nodeId, stopsTasks }, signal);
      if (stopsTasks) await parts.publishedPorts.stop(0, signal);
    },
    renewCertificate,
    newCertificateRenewer: (links) =>
      new Renewer({ ...parts, ...links, random: parts.random.fork('renewal') }),
    newDataKey: () => parts.entropy.bytes(dataKeyBytes),
  };
}

type HostWorkerParts = Omit<RoleHostParts, 'net' | 'nets' | 'noteEvent'> &
  Partial<Pick<RoleHostParts, 'net'>>;

/** Implements `RoleHost.startWorker`. It uses no secret key, so a locked node can call it. */
export async function startHostWorker(
  parts: HostWorkerParts,
  session: WorkerSession,
  group: TaskGroup,
): Promise<Agent> {
  const { identity, engine, disk, paths, clock, random, log } = parts;
  const { nodeId } = identity.current;
  let tls = describeTls(identity.current);
  const warnings = new WarningWatch(clock, parts.warnings);
  const host = new HostWatch(parts);
  const restic = new ResticWatch();
  const reboots = new RebootWatch(parts.publishedPorts);
  await restic.refresh();
  const agent: Agent = await startWorker({
    ...session,
    nodeId,
    hostname: parts.hostname,
    engine,
    engineImages: engine.images,
    imageStore: engine.imageStore,
    imageArchives: engine.images && new ImageArchiveFiles(disk, `${paths.worker}/images`),
    ...hostVolumePorts(parts, () => agent),
    compression: zstd,
    ...kernelPorts(),
    ...socketPorts(),
    commands: parts.commands,
    floatingHost: new NodeFloatingHost(nodeId, parts.addressProgram),
    hostFiles: new NodeHostFiles(),
    metrics: parts.metrics,
    publishedPorts: parts.publishedPorts,
    serviceNames: parts.serviceNames,
    routeCertificates: parts.routeCertificates,
    disk,
    probeDisks,
    files: new TmpfsFiles(nodeId),
    resolverFiles: new HostResolverFiles(`${paths.worker}/resolv`),
    directory: paths.worker,
    clock,
    random,
    log,
    hostNetworks: host,
    callHandlers: parts.callHandlers,
    streamHandlers: parts.streamHandlers,
    managerPort: () => readHostPort(identity.current.listenAddress).port,
    describe: (description) => ({
      ...description,
      ...tls,
      ...host.describe(),
      ...reboots.report,
      levelMax: newestLevel,
      shoalVersion: parts.version,
      resticVersion: restic.version,
      warnings: warnings.reported,
      taskWarnings: warnings.onlyReported(description.taskWarnings),
    }),
  });
  const changed = (): void => agent.describeAgain();
  // The subscription needs no disposal: it ends when the roles dispose `net`.
  parts.net?.onRenew((renewed) => {
    tls = describeTls(renewed);
    changed();
  });
  if (group.signal.aborted) return agent;
  group.spawn('host networks', (signal) => host.run(changed, signal));
  group.spawn('warnings', (signal) => warnings.run(changed, signal));
  group.spawn('restic version', (signal) => restic.run(clock, changed, signal));
  group.spawn('due reboots', (signal) => reboots.run(clock, changed, signal));
  return agent;
}

function socketPorts(): Pick<
  WorkerParts,
  'taskSockets' | 'hostSockets' | 'bindUdp' | 'peerSockets'
> {
  return { taskSockets, hostSockets, bindUdp, peerSockets: new NodePeerSockets() };
}

function kernelPorts(): Pick<WorkerParts, 'containerProbe' | 'gauges' | 'memory'> {
  return {
    containerProbe: new KernelProbe(),
    gauges: new KernelGauges(),
    memory: new KernelMemory(),
  };
}

function hostVolumePorts(
  { engine, paths, clock, log, room: dataRoot }: HostWorkerParts,
  agent: () => Agent,
): VolumePorts & Pick<WorkerParts, 'room' | 'dataRoot' | 'walkDirectory'> {
  const room = new DiskOwner({ read: readDisk, clock, log });
  const standbyHost =
    engine.volumes && new SnapshottingHost({ volumes: engine.volumes, clock, log }, room);
  const logKeeper = (): LogKeeper | undefined => agent().logKeeper;
  const volumeHost =
    engine.volumes && new EngineVolumeHost({ engine, logKeeper, volumes: engine.volumes, clock });
  return {
    room,
    dataRoot,
    walkDirectory,
    ...(standbyHost && { standbyHost }),
    backupPorts: engine.connection &&
      volumeHost && {
        ...hostBackupPorts(engine.connection, `${paths.worker}/backup`, room, volumeHost.paths),
        copySnapshots: standbyHost?.snapshots,
      },
    volumeHost,
    treeHost:
      engine.volumes &&
      new EngineTreeHost({
        volumes: engine.volumes,
        fallback: `${paths.worker}/trees`,
        clock,
        room,
      }),
    volumeCopier: new RsyncCopier(),
  };
}

function describeTls({ certificatePem, trustRootPem }: Identity): Partial<NodeDescription> {
  return {
    trustRootPem,
    ...issuerFacts(trustRootPem),
    certificate: certificateFacts(certificatePem),
  };
}

/** The DRBD driver with the snapshots of backups, which give way to the steps that change a copy's device. */
class SnapshottingHost extends DrbdHost {
  readonly snapshots: DmSnapshots;

  constructor(parts: ConstructorParameters<typeof DrbdHost>[0], room: DiskRoom) {
    super(parts);
    this.snapshots = new DmSnapshots(this, room);
  }

  override run(copy: CopySpec, step: CopyStep, signal: AbortSignal): Promise<void> {
    const work = (): Promise<void> => super.run(copy, step, signal);
    const changesDevice = step.kind === 'reserve' || step.kind === 'down';
    return changesDevice ? this.snapshots.without(copy.copyId, work) : work();
  }
}
