import type { Commands } from '../common/ports/commands.ts';
import type { Compression } from '../common/ports/compression.ts';
import type { Disk } from '../common/ports/disk.ts';
import type { Reclaimer } from '../common/ports/disk-room.ts';
import type { EngineApi } from '../common/ports/engine-api.ts';
import type { EngineImages } from '../common/ports/engine-images.ts';
import type { HostGauges } from '../common/ports/host-gauges.ts';
import type { HostMemory } from '../common/ports/host-memory.ts';
import type { HostSockets } from '../common/ports/host-sockets.ts';
import type { ImageArchives } from '../common/ports/image-archives.ts';
import type { Metrics } from '../common/ports/metrics.ts';
import type { ResolverFiles } from '../common/ports/resolver-files.ts';
import type { RpcHandler } from '../common/ports/rpc.ts';
import type { StreamHandler } from '../common/ports/streams.ts';
import type { TaskFiles } from '../common/ports/task-files.ts';
import type { TaskSockets } from '../common/ports/task-sockets.ts';
import { Capability } from '../common/pure/cluster/capabilities.ts';
import type { NodeId } from '../common/pure/ids.ts';
import type { Random } from '../common/pure/random.ts';
import type { EndpointSet, Topology } from '../proto/gen/dispatcher.ts';
import { newJournalRecord } from '../proto/gen/node.ts';
import type { NodeDescription } from '../proto/gen/objects.ts';
import { challengeChecksHandlers } from '../proto/rpc/certificates.ts';
import { addressChecksHandlers } from '../proto/rpc/floating.ts';
import { routeReportsHandlers } from '../proto/rpc/routes.ts';
import {
  callerReportsHandlers,
  diskReportsHandlers,
  historyReportsHandlers,
  listenerReportsHandlers,
  usageReportsHandlers,
} from '../proto/rpc/usage.ts';
import { Agent, type AgentParts, type ManagerLink } from './agent/agent.ts';
import { CallServer } from './agent/call-server.ts';
import { CertificateFollower } from './agent/certificate-follower.ts';
import { IngressPorts } from './agent/ingress-ports.ts';
import { ListenerWatch } from './agent/listener-watch.ts';
import { StreamServer } from './agent/stream-server.ts';
import { TaskSecrets } from './agent/task-secrets.ts';
import { trafficReporter } from './agent/traffic-reporter.ts';
import { NodeAttachments } from './attachments/node-attachments.ts';
import { attachmentReports } from './attachments/reports.ts';
import { StoppedAttachments } from './attachments/stopped-attachments.ts';
import { DockerExecutor, type DockerExecutorParts } from './executor/docker/docker-executor.ts';
import { ResolverRedirects } from './executor/docker/resolver-redirects.ts';
import { TaskResolvConf } from './executor/docker/task-resolv-conf.ts';
import { imageFetchCalls } from './images/image-fetches.ts';
import { ImageCollector } from './images/pulled/image-collector.ts';
import { PulledImages } from './images/pulled/pulled-images.ts';
import { HeldImages } from './images/pushed/held-images.ts';
import { imageServer, type ImageServer } from './images/pushed/image-server.ts';
import { newDiskWatch, type DiskParts } from './disk-wiring.ts';
import { BuildCache } from './disk/build-cache.ts';
import { buildRoom } from './disk/build-room.ts';
import type { DiskUse } from './disk/disk-use.ts';
import { newFloating } from './floating-wiring.ts';
import type { FloatingHost } from './floating/port.ts';
import { Journal, isolatedTasks } from './journal/journal.ts';
import { LogServer } from './logs/log-server.ts';
import { auditDataPlane } from './network/audit.ts';
import { CallerReports } from './network/caller-reports.ts';
import { connectionActivity } from './network/connection-activity.ts';
import { NodeNetworks, type NodeNetworksParts } from './network/node-networks.ts';
import { type HostNetworks, SubnetGuard } from './network/subnet-guard.ts';
import { TrialNetwork } from './network/trial-network.ts';
import { PortWatch } from './agent/port-watch.ts';
import { DeadBackends } from './probes/dead-backends.ts';
import type { PeerSockets } from './probes/port.ts';
import type { PublishedPorts, RouteCertificates, ServiceNames } from './proxy/port.ts';
import { routeReports } from './proxy/route-report.ts';
import { reservedPorts } from './dataplane/proxy-share.ts';
import { offlinePreparer } from './offline-wiring.ts';
import { newStandbys } from './standby-wiring.ts';
import { HistoryRecorder } from './usage/history-recorder.ts';
import { MemoryWatch } from './usage/memory-watch.ts';
import { UsageSampler } from './usage/usage-sampler.ts';
import { nodeVolumes, type NodeVolumes, type VolumePorts } from './volumes/node-volumes.ts';
import { tasksWithTrees } from './volumes/trees/settled-copies.ts';
import { mayRestart } from './task/restart.ts';
import { HealthWatch } from './usage/health-watch.ts';
import type { DiskProbe } from '../common/ports/disk-probe.ts';
import { routeProbeCalls } from './agent/route-probes.ts';
import { imageOriginCalls } from './images/image-origins.ts';
import { sparePullCalls } from './images/pulled/spare-pulls.ts';
import { ProcessWatch } from './agent/process-watch.ts';
import type { ContainerProbe } from '../proto/ports/container-probe.ts';
import { keptLogsHandlers } from '../proto/rpc/logs.ts';
import { newLogKeeping, type LogKeeping } from './log-wiring.ts';
import { forLastRelease } from '../common/pure/cluster/last-release.ts';

export interface WorkerParts extends VolumePorts, DiskParts, ManagerLink {
  readonly nodeId: NodeId;
  readonly engine: EngineApi;
  /** Absent only where no image is ever pushed, as in the simulator. */
  readonly engineImages?: EngineImages | undefined;
  /** Without it, pushed images are only in the engine. */
  readonly imageArchives?: ImageArchives | undefined;
  /** Absent only where no history is kept, as in the simulator. */
  readonly gauges?: HostGauges | undefined;
  /** Without it, tasks wait for an engine that is down, or that refuses their containers. */
  readonly containerProbe?: ContainerProbe | undefined;
  readonly memory?: HostMemory | undefined;
  /** Absent only where no container listens, as in the simulator. */
  readonly taskSockets?: TaskSockets | undefined;
  readonly hostSockets?: HostSockets | undefined;
  /** Without it, the node holds no floating address. */
  readonly floatingHost?: FloatingHost | undefined;
  readonly commands: Commands;
  readonly hostFiles?: NodeNetworksParts['hostFiles'];
  readonly bindUdp?: NodeNetworksParts['bindUdp'];
  /**
   * Sockets for peer probing. Without them the node neither probes other nodes nor exchanges
   * liveness reports with them.
   */
  readonly peerSockets?: PeerSockets | undefined;
  readonly publishedPorts: PublishedPorts;
  readonly serviceNames: ServiceNames;
  readonly routeCertificates?: RouteCertificates | undefined;
  readonly disk: Disk;
  readonly compression: Compression;
  readonly probeDisks: DiskProbe;
  readonly files: TaskFiles;
  /** Absent only where no container resolves a name, as in the simulator. */
  readonly resolverFiles?: ResolverFiles | undefined;
  readonly random: Random;
  readonly metrics?: Metrics | undefined;
  readonly hostNetworks: HostNetworks;
  /** The port on which the node listens while it is a manager. */
  readonly managerPort?: () => number;
  /** The RPC methods that managers may call on this node. */
  readonly callHandlers?: readonly RpcHandler[] | undefined;
  /** The byte streams that other nodes may open to this node. */
  readonly streamHandlers?: readonly StreamHandler[] | undefined;
}

/**
 * Starts the node's worker role. The tasks recorded in the journal are adopted before any manager
 * is contacted.
 */
export async function startWorker(parts: WorkerParts): Promise<Agent> {
  const { nodeId, clock, log } = parts;
  const random = parts.random.fork('worker');
  const journal = await Journal.open(parts.disk, `${parts.directory}/journal`, log);
  const statusChanged = (): void => agent.describeAgain();
  const deadBackends = newDeadBackends(parts, journal, () => ({ agent, networks }));
  const planned = deadBackends.planned.bind(deadBackends);
  let addressError = '';
  const hooks = { statusChanged, planned, addressError: () => addressError };
  const { guard, networks, ports } = newDataPlane(parts, journal, hooks, deadBackends, () => agent);
  await networks.probe(new AbortController().signal);
  const servers = newServers(parts, journal, statusChanged, () => ({ agent, executor, ...care }));
  const care: ImageCare = await newImageCare(parts, journal, servers);
  const disks = newDiskWatch(parts, reclaimersOf(servers, care), () => ({ agent, executor }));
  const watches = { ...disks, ...newWatches(parts, journal, statusChanged, () => executor) };
  const executor: DockerExecutor = new DockerExecutor({
    ...parts,
    ...newResolvers(parts, journal, networks),
    pushedImages: servers.pushed?.images,
    pulledImages: care.pulledImages,
    ...watches,
    trees: servers.volumes?.trees,
    networks,
    random: random.fork('executor'),
  });
  const sources = { ...servers, ...disks, ports, executor };
  const served = newSessionServers(parts, journal, sources, () => agent);
  const agent: Agent = new Agent({
    nodeId,
    networkSinks: [networks, parts.serviceNames.namesSink(nodeId)],
    dataPlane: networks,
    audit: (signal) => auditDataPlane(networks, guard, signal),
    trial: new TrialNetwork(networks, clock),
    ingressPorts: ports,
    deadBackends,
    portWatch: newPortWatch(parts, journal, executor),
    ...care,
    ...watches,
    imageKeeper: servers.pushed?.keeper,
    volumes: servers.volumes,
    standbys: newStandbys(parts, servers, networks.standbyLinks, statusChanged),
    executor,
    secrets: new TaskSecrets(parts.files, log, executor),
    sockets: parts.taskSockets,
    endpointServer: ports,
    connectionActivity: (...args) => connectionActivity(parts.commands, ...args),
    journal,
    clock,
    random: random.fork('agent'),
    log,
    ...withLogServer(parts, servers.logs, journal, executor),
    attachments: newAttachments(parts, journal, networks, () => agent),
    ...served,
    connect: parts.connect,
    replaceManager: parts.replaceManager,
    describe: (description) => {
      const diskNearlyFull = disks.diskWatch?.isNearlyFull === true;
      const paths = deadBackends.pathReport;
      const memoryPressure = watches.memoryWatch?.report;
      const described = parts.describe({ ...description, diskNearlyFull, paths, memoryPressure });
      addressError = addressErrorOf(described);
      return withFeatures(described, networks, { ...servers, ...served }, parts);
    },
    heard: parts.heard,
    machine: parts.machine,
    sessionEnded: parts.sessionEnded,
  });
  agent.start();
  return agent;
}

/** The parts that serve streams from other nodes, and open their own. */
interface Servers {
  readonly streams: StreamServer;
  readonly pushed: ImageServer | undefined;
  readonly volumes: NodeVolumes | undefined;
  readonly fetches: readonly RpcHandler[];
  readonly logs: LogKeeping;
}

function newServers(
  parts: WorkerParts,
  journal: Journal,
  inventoryChanged: () => void,
  later: () => ImageCare & { readonly agent: Agent; readonly executor: DockerExecutor },
): Servers {
  const { engineImages: engine, imageArchives: archives, random, clock, log } = parts;
  const executor = (): DockerExecutor => later().executor;
  const labels = (): ReadonlyMap<string, string> | undefined => later().agent.labels;
  const cluster = (): StreamServer => streams;
  const pushed =
    engine && imageServer({ ...parts, engine, archives, cluster, random: random.fork('images') });
  const logs = newLogKeeping(parts, journal);
  const volumes = nodeVolumes({
    ...parts,
    logKeeper: logs.logKeeper,
    cluster: {
      openStream: (target, signal) => streams.openStream(target, signal),
      manager: () => streams.manager(),
    },
    pushedArchive: pushed?.archive,
    loadPushed: pushed?.load,
    prepareOffline: offlinePreparer(parts, executor),
    tasks: () => tasksWithTrees(journal.content),
    inventoryChanged,
    node: () => executor().node,
    pull: (assignment, signal) => executor().pull(assignment, () => undefined, signal),
  });
  const handlers = [
    ...(parts.streamHandlers ?? []),
    ...(pushed?.streams ?? []),
    ...(volumes?.streams ?? []),
  ];
  const streams = new StreamServer({ handlers, clock, log });
  const origins = engine ? imageOriginCalls(parts.engine, engine) : [];
  const spares = sparePullCalls(() => ({ ...parts, ...later(), labels: labels() }));
  return {
    streams,
    pushed,
    volumes,
    fetches: [...imageFetchCalls(executor), ...origins, ...spares],
    logs,
  };
}

function newSessionServers(
  parts: WorkerParts,
  journal: Journal,
  {
    streams,
    pushed,
    volumes,
    fetches,
    logs,
    ports,
    executor,
    diskUse,
  }: Servers & Readonly<{ ports: IngressPorts; executor: DockerExecutor; diskUse?: DiskUse }>,
  agent: () => Agent,
): Pick<
  AgentParts,
  'calls' | 'certificates' | 'floating' | 'heldImages' | 'history' | 'listeners' | 'traffic'
> {
  const { callHandlers, publishedPorts, routeCertificates: proxy, clock, log } = parts;
  const history = newHistory(parts, journal, executor);
  const traffic = trafficReporter(publishedPorts, clock, history);
  const floating = newFloating(parts, journal, ports, agent);
  if (callHandlers === undefined) return { floating, history, traffic };
  const servesHost = (host: string): boolean => ports.servesHost(host);
  const certificates = proxy && new CertificateFollower({ proxy, servesHost, clock, log });
  const setOf = (id: string): EndpointSet | undefined => journal.content.endpoints.get(id);
  const listeners =
    parts.hostSockets &&
    new ListenerWatch({
      clock,
      sockets: parts.hostSockets,
      state: () => journal.content,
      failures: () => ports.failures,
      inspect: (taskId, signal) => executor.inspect(taskId, signal),
      changed: () => {
        agent().describeAgain();
      },
    });
  const handlers = [
    ...callHandlers,
    ...(listeners === undefined ? [] : listenerReportsHandlers(listeners)),
    ...(pushed?.calls ?? []),
    ...fetches,
    ...keptLogsHandlers(logs.keptLogs),
    ...attachmentReports(parts.engine),
    ...routeProbeCalls(parts.taskSockets, (id) => journal.content.assignments.get(id)),
    ...(floating === undefined ? [] : addressChecksHandlers(floating)),
    ...(volumes?.calls ?? []),
    ...routeReportsHandlers(routeReports(publishedPorts, () => ports.failures)),
    ...(diskUse === undefined ? [] : diskReportsHandlers(diskUse)),
    ...usageReportsHandlers(new UsageSampler(parts)),
    ...callerReportsHandlers(new CallerReports({ ...parts, setOf })),
    ...(history === undefined ? [] : historyReportsHandlers(history)),
    ...(certificates === undefined ? [] : challengeChecksHandlers(certificates)),
  ];
  const heldImages = parts.engineImages && new HeldImages(parts.engineImages);
  const calls = new CallServer({ streams, handlers, clock, log });
  return { calls, certificates, floating, heldImages, history, listeners, traffic };
}

function newAttachments(
  parts: WorkerParts,
  journal: Journal,
  networks: NodeNetworks,
  agent: () => Agent,
): NodeAttachments {
  return new NodeAttachments({
    ...parts,
    bridges: networks,
    networks: () => journal.content.topology?.networks ?? [],
    whenRouted: (id, signal) => agent().whenRouted({ setId: id, memberId: id }, signal),
  });
}

function newPortWatch(
  { taskSockets: sockets, clock }: WorkerParts,
  journal: Journal,
  executor: DockerExecutor,
): PortWatch | undefined {
  if (sockets === undefined) return undefined;
  return new PortWatch({
    clock,
    state: () => journal.content,
    inspect: (taskId, signal) => executor.inspect(taskId, signal),
    sockets,
  });
}

function newHistory(
  { gauges, ...parts }: WorkerParts,
  journal: Journal,
  executor: DockerExecutor,
): HistoryRecorder | undefined {
  if (gauges === undefined) return undefined;
  return new HistoryRecorder({
    ...parts,
    gauges,
    tasks: () => journal.content.assignments.values(),
    inspect: (taskId, signal) => executor.inspect(taskId, signal),
  });
}

function newWatches(
  parts: WorkerParts,
  journal: Journal,
  changed: () => void,
  executor: () => DockerExecutor,
): {
  readonly health: HealthWatch;
  readonly memoryWatch: MemoryWatch | undefined;
  readonly processes: ProcessWatch | undefined;
} {
  const { containerProbe: probe, clock } = parts;
  const directories = (): string[] => [parts.directory, executor().rootDirectory].filter(Boolean);
  return {
    health: new HealthWatch({ ...parts, directories, changed }),
    processes: probe && new ProcessWatch({ probe, journal, clock, changed }),
    memoryWatch: newMemoryWatch(parts, journal, changed, executor),
  };
}

function newMemoryWatch(
  { gauges, memory, ...parts }: WorkerParts,
  journal: Journal,
  changed: () => void,
  executor: () => DockerExecutor,
): MemoryWatch | undefined {
  if (gauges === undefined || memory === undefined) return undefined;
  return new MemoryWatch({
    ...parts,
    gauges,
    memory,
    changed,
    tasks: () => journal.content.assignments.values(),
    inspect: (taskId, signal) => executor().inspect(taskId, signal),
  });
}

function withLogServer(
  parts: WorkerParts,
  keeping: LogKeeping,
  journal: Journal,
  executor: DockerExecutor,
): Pick<AgentParts, 'logs' | 'logArchive' | 'logKeeper'> {
  const logs = new LogServer({
    ...parts,
    keptLogs: keeping.keptLogs,
    inspect: executor.inspect.bind(executor),
    mayRestart: (id) =>
      mayRestart(journal.content.assignments.get(id), journal.content.statuses.get(id)?.status),
  });
  return { ...keeping, logs };
}

function reclaimersOf({ volumes, pushed, logs }: Servers, care: ImageCare): readonly Reclaimer[] {
  const own = [pushed?.keeper, logs.logArchive, volumes?.reclaimers];
  return [care.buildCache, care.collectors, ...own]
    .flatMap<Reclaimer>((one) => one ?? [])
    .map((one) => care.buildCache?.after(one) ?? one);
}

interface ImageCare extends Pick<AgentParts, 'buildRoom'> {
  readonly buildCache?: BuildCache;
  readonly pulledImages?: PulledImages;
  readonly imageCollector?: ImageCollector;
  readonly collectors?: readonly ImageCollector[];
}

async function newImageCare(
  parts: WorkerParts,
  journal: Journal,
  { streams }: Servers,
): Promise<ImageCare> {
  const { imageStore: store } = parts;
  if (store === undefined) return {};
  const pulled = await PulledImages.open({ ...parts, store });
  const own = {
    ...parts,
    store,
    pulled,
    assignedImages: () =>
      [...journal.content.assignments.values()].flatMap(({ spec }) => spec?.container?.image ?? []),
    manager: () => streams.manager(),
  };
  const imageCollector = new ImageCollector(own);
  const collectors = [imageCollector, new ImageCollector(own, 'spares')];
  const buildCache = new BuildCache({ ...parts, store });
  const room = buildRoom({ ...parts, store }, buildCache);
  return { pulledImages: pulled, imageCollector, collectors, buildCache, buildRoom: room };
}

function newResolvers(
  parts: WorkerParts,
  journal: Journal,
  networks: NodeNetworks,
): Pick<DockerExecutorParts, 'resolvConf' | 'redirects'> {
  const { resolverFiles: files, log } = parts;
  if (files === undefined) return {};
  const topology = (): Topology | undefined => journal.content.topology;
  return {
    resolvConf: new TaskResolvConf({ files, log }),
    redirects: new ResolverRedirects({ ...parts, networks, topology }),
  };
}

function newDataPlane(
  parts: WorkerParts,
  journal: Journal,
  hooks: Pick<NodeNetworksParts, 'statusChanged' | 'planned' | 'addressError'>,
  deadBackends: DeadBackends,
  agent: () => Agent,
): { readonly guard: SubnetGuard; readonly networks: NodeNetworks; readonly ports: IngressPorts } {
  const guard = new SubnetGuard(parts.hostNetworks, () => {
    const { topology, mark } = journal.content;
    return { topology, managers: mark.managers };
  });
  const networks = new NodeNetworks({
    ...parts,
    ...hooks,
    guard,
    routesChanged: () => {
      ports.routesChanged();
    },
    isolated: () => isolatedTasks(journal.content),
    // The engine takes the default route from the network whose name sorts first.
    hasOtherGateway: (taskId) =>
      journal.content.assignments.get(taskId)?.networks.some(({ predefined }) => predefined) ===
      true,
  });
  const ports: IngressPorts = new IngressPorts({
    ...parts,
    proxy: parts.publishedPorts,
    kernel: networks,
    state: () => journal.content,
    reaches: (id) => deadBackends.reaches(id),
    hasManager: () => agent().hasSession && !agent().lacksManager,
    reservedPorts: () => reservedPorts(parts.managerPort?.(), journal.content.topology),
  });
  return { guard, networks, ports };
}

/**
 * @param later returns the agent and the networks, which are constructed after the returned object
 */
function newDeadBackends(
  parts: WorkerParts,
  journal: Journal,
  later: () => { readonly agent: Agent; readonly networks: NodeNetworks },
): DeadBackends {
  return new DeadBackends({
    ...parts,
    random: parts.random.fork('dead backends'),
    state: () => journal.content,
    remember: (value) => {
      journal.append([newJournalRecord({ record: { kind: 'peers', value } })]);
    },
    attachments: new StoppedAttachments(parts),
    areBridgesEmpty: (signal) => later().networks.areBridgesEmpty(signal),
    resetConnections: (addresses, signal) => later().networks.resetConnections(addresses, signal),
    changed: (setIds) => {
      later().agent.refeed(setIds);
    },
    pathsChanged: () => {
      later().agent.describeAgain();
    },
    reportChanged: () => {
      later().agent.reportProbes();
    },
  });
}

function addressErrorOf({ dataPathAddress }: NodeDescription): string {
  if (dataPathAddress !== '') return '';
  return 'the node has no IPv4 address for overlay traffic: join with --data-path-addr';
}

function withFeatures(
  description: NodeDescription,
  networks: NodeNetworks,
  { volumes, listeners }: Servers & Pick<AgentParts, 'listeners'>,
  { peerSockets }: WorkerParts,
): NodeDescription {
  const overlayError = networks.overlayError || addressErrorOf(description);
  const overlay = overlayError === '' ? [Capability.overlay] : [];
  const { error, silentTunnels } = networks.encryption;
  const encryptionError = overlayError || error;
  const encryption = encryptionError === '' ? [Capability.encryption] : [];
  const paths = peerSockets ? [Capability.paths] : [];
  return {
    ...description,
    capabilities: [...overlay, ...encryption, ...paths, ...forLastRelease.capabilities],
    listeners: listeners?.report,
    volumes: description.engineAvailable ? volumes?.inventory.current : undefined,
    wireguardKey: networks.encryption.publicKey,
    encryptionError,
    mesh: networks.mesh,
    paths: description.paths && { ...description.paths, silentTunnels },
    overlayError,
    localIngressOnly: networks.localIngressOnly,
  };
}
