import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { EngineApi } from '../../common/ports/engine-api.ts';
import type { Log } from '../../common/ports/log.ts';
import { noMetrics, type Metrics } from '../../common/ports/metrics.ts';
import type { NetworkSink } from '../../proto/ports/network-sink.ts';
import { defaultDataPathPort } from '../../common/pure/net/data-plane.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { isEncrypted } from '../../common/pure/net/network-kinds.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { errorOf } from '../../common/run/failures.ts';
import { SingleFlight } from '../../common/run/single-flight.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type {
  EndpointSet,
  NetworkUpdate,
  NodeNetwork,
  Topology,
} from '../../proto/gen/dispatcher.ts';
import type { MeshReport } from '../../proto/gen/objects.ts';
import type { OpenPort } from '../dataplane/firewall/openings.ts';
import { vrrpPeers } from '../dataplane/floating/election.ts';
import {
  hasMesh,
  onlyAddsPeers,
  overlayMtu,
  routedBridgeName,
  type NodePlan,
} from '../dataplane/kernel/node-plan.ts';
import { backendAddresses } from '../dataplane/kernel/desired-entries.ts';
import { usesIngress } from '../dataplane/uses-ingress.ts';
import { engineName, type Bridge } from './bridge-body.ts';
import { BridgeReconciler, leavesNetwork } from './bridge-reconciler.ts';
import { Bridges } from './bridges.ts';
import { kernelConnections } from './connection-metrics.ts';
import { resetConnections } from './connection-reset.ts';
import type { BindUdp } from './datagrams.ts';
import { pendingRepairs } from './dry-run.ts';
import { Encryption, type EncryptionStatus } from './encryption/encryption.ts';
import { meshReport } from './encryption/mesh-report.ts';
import { WireGuardLinks } from './encryption/standby-links.ts';
import { TunnelTest } from './encryption/tunnel-test.ts';
import { HostFirewall } from './firewall/host-firewall.ts';
import { Flows } from './flows.ts';
import type { HostFiles } from './host-files.ts';
import { KernelState, type KernelStateParts, type DesiredState } from './kernel-state.ts';
import { KernelTools } from './kernel-tools.ts';
import { LostBridges } from './lost-bridges.ts';
import { repairCounter, type CountRepairs } from './metrics.ts';
import { probeOverlay } from './probe.ts';
import { ReversePathWatch } from './reverse-path-watch.ts';
import { keepRules } from './rules-check.ts';
import { StaleState } from './stale-state.ts';
import type { SubnetGuard } from './subnet-guard.ts';
import { bridgeSpareMs } from './limits.ts';
import type { AppliedNetworks } from './trial-network.ts';

/** Shortest pause between two network reconcile passes. */
const networkPassGapMs = 100;

export interface NodeNetworksParts {
  readonly nodeId: string;
  readonly engine: EngineApi;
  readonly commands: Commands;
  readonly hostFiles?: HostFiles | undefined;
  readonly bindUdp?: BindUdp | undefined;
  readonly disk: Disk;
  /** The worker's directory under the data root. */
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics?: Metrics | undefined;
  readonly guard: Pick<SubnetGuard, 'refusal' | 'warnings'>;
  /** Why the node has no address for overlay traffic; empty when it has one. */
  readonly addressError?: () => string;
  /** Called when `overlayError`, `localIngressOnly`, `mesh` or the key, error or silent tunnels of `encryption` has changed. */
  readonly statusChanged: () => void;
  /** Called when `hasRoute` may have changed. */
  readonly routesChanged?: () => void;
  /** True for a local task whose default route is not on ingress. */
  readonly hasOtherGateway?: (taskId: string) => boolean;
  readonly isolated?: () => DesiredState['isolated'];
  readonly planned?: KernelStateParts['planned'];
}

/** The node's data plane: the cluster's networks as bridges of the engine, and the kernel state that joins them to other nodes. */
export class NodeNetworks implements NetworkSink {
  readonly standbyLinks: WireGuardLinks;
  readonly #parts: NodeNetworksParts;
  readonly #bridges: Bridges;
  readonly #bridgeReconciler: BridgeReconciler;
  readonly #kernel: KernelState;
  readonly #stale: StaleState;
  readonly #encryption: Encryption;
  readonly #tunnelTest: TunnelTest;
  readonly #firewall: HostFirewall;
  readonly #countRepairs: CountRepairs;
  readonly #making = new SingleFlight<void>();
  /** Ids of the networks whose bridge and kernel state are known to be set up. */
  readonly #ready = new Set<string>();
  /** Networks that a container has joined since the last pass. */
  readonly #connected = new Set<NodeNetwork>();
  readonly #kicked = new Wakeup();
  readonly #reversePath = new ReversePathWatch();
  readonly #lost = new LostBridges((bridge) => this.#bridgeReconciler.replaceOnceEmpty(bridge));
  readonly #sets = new Map<string, EndpointSet>();
  readonly #firstUpdate = Promise.withResolvers<void>();
  #topology: Topology | undefined;
  #openPorts: readonly OpenPort[] | undefined;
  #hasUpdate = false;
  #running: AbortSignal | undefined;
  #overlayError = 'the host has not been probed yet';
  /** Why the last reconcile pass failed, or empty. */
  #failure = '';
  #reportedStatus = '';
  #isSyncDue = true;
  #untrustingDevices: readonly string[] = [];

  constructor(parts: NodeNetworksParts) {
    const { nodeId, engine, commands } = parts;
    const countRepairs = repairCounter(parts.metrics ?? noMetrics);
    this.#parts = parts;
    this.#countRepairs = countRepairs;
    this.#firewall = this.#newFirewall();
    const tools = new KernelTools(commands, this.#firewall);
    this.standbyLinks = this.#newStandbyLinks();
    this.#bridges = new Bridges(engine, nodeId, (network) => parts.guard.refusal(network));
    this.#bridgeReconciler = new BridgeReconciler({
      ...parts,
      bridges: this.#bridges,
      topology: () => this.#topology,
      sets: () => this.#sets.values(),
      isAwaited: (networkId) => this.#making.has(networkId),
      isRouted: () => this.#isCapable,
      isHarmless: (network) => parts.guard.refusal({ ...network, guarded: true }) === undefined,
      mtuBytes: async (signal) =>
        overlayMtu(nodeId, this.#topology, this.#isCapable ? await tools.links(signal) : []),
      removing: (networkId) => {
        this.#ready.delete(networkId);
        this.#isSyncDue = true;
      },
      created: (isRepair) => {
        if (isRepair) countRepairs('bridge', 1);
        this.#isSyncDue = true;
      },
    });
    this.#stale = new StaleState({
      ...parts,
      value: (collection, key) => this.#kernel.value(collection, key),
      containerPids: this.#containerPids.bind(this),
    });
    this.#kernel = new KernelState({
      ...parts,
      tools,
      countRepairs,
      planned: (plan) => {
        parts.planned?.(plan);
        this.#reversePath.planned(plan);
        this.#tunnelTest.planChanged();
      },
      foundUntrusting: this.#replaceUntrusting.bind(this),
      hasOtherGateway: parts.hasOtherGateway ?? (() => false),
      desired: () => ({
        topology: this.#topology,
        sets: this.#sets,
        bridged: [...this.#bridgeReconciler.known.values()].map(({ network }) => network),
        isolated: parts.isolated?.(),
        standbyLinks: this.standbyLinks.peers,
        isComplete: this.#hasUpdate && this.#bridgeReconciler.isListed,
      }),
      changed: (changes, plan) => {
        this.#stale.note(changes, plan);
      },
    });
    this.#encryption = this.#newEncryption(countRepairs);
    const plan = (): NodePlan | undefined => this.#kernel.lastPlan;
    this.#tunnelTest = new TunnelTest({ ...parts, plan, changed: this.#reportStatus.bind(this) });
  }

  get mesh(): MeshReport | undefined {
    const { error, failure } = this.encryption;
    const kernelFailure = this.#kernel.plan === undefined ? this.#failure : '';
    return meshReport({
      topology: this.#topology,
      plan: this.#kernel.lastPlan,
      error: this.#overlayError || error || failure || kernelFailure,
      results: this.#tunnelTest.results,
    });
  }

  get encryption(): EncryptionStatus {
    return this.#encryption.status;
  }

  /** Why this node cannot run overlay networks, or empty. */
  get overlayError(): string {
    return this.#overlayError;
  }

  /** True when other nodes cannot reach this node's ingress addresses. */
  get localIngressOnly(): boolean {
    const bridges = this.#bridgeReconciler.known.values();
    return (
      !this.#isCapable || bridges.some(({ network, isRouted }) => network.ingress && !isRouted)
    );
  }

  /** Warnings about overlay networking on this node, shown by `docker info`. */
  get warnings(): readonly string[] {
    const isWanted =
      this.#isCapable &&
      (this.mesh !== undefined || this.#topology?.networks.some(isEncrypted) === true);
    const warnings = [
      ...this.#parts.guard.warnings,
      ...this.#untrusting.map(untrustingWarning),
      ...this.#firewall.warnings,
      ...this.#kernel.warnings,
      ...this.#lost.warnings,
      ...(isWanted ? this.#encryption.warnings : []),
    ];
    if (!this.#isCapable)
      return [...warnings, `this node cannot run overlay networks: ${this.#overlayError}`];
    if (this.#failure === '') return warnings;
    return [...warnings, `overlay networks are not up to date: ${this.#failure}`];
  }

  /** The bridges that do not trust the tunnel, with the engine's nftables backend. */
  get #untrusting(): Bridge[] {
    return [...this.#bridgeReconciler.known.values()].filter(({ network }) =>
      this.#untrustingDevices.includes(routedBridgeName(network.id)),
    );
  }

  get #isCapable(): boolean {
    return this.#overlayError === '';
  }

  /**
   * True when a failed kernel update must fail `apply`. False when the node's only bridge is an
   * ingress bridge that is local or that no task has requested.
   */
  get #dependsOnKernel(): boolean {
    const { isListed, known } = this.#bridgeReconciler;
    const isUsed = ({ network, isRouted }: Bridge): boolean =>
      isRouted && (!network.ingress || this.#ready.has(network.id));
    return !isListed || known.values().some(isUsed);
  }

  /**
   * Checks whether the host supports overlay networks. Until the check succeeds, the node assumes
   * that it does not.
   */
  async probe(signal: AbortSignal): Promise<void> {
    const before = this.#overlayError;
    await this.standbyLinks.load();
    this.#overlayError = await probeOverlay(this.#parts.commands, signal);
    if (this.#isCapable) await this.#encryption.probe(signal);
    if (this.#overlayError === before || this.#isCapable) return;
    this.#parts.log.at('warn', 'this node cannot run overlay networks', {
      reason: this.#overlayError,
    });
  }

  /** Reconciles at once, after changes, and periodically, until `signal` aborts. Kernel state and bridges stay when it ends. */
  async run(signal: AbortSignal): Promise<void> {
    const { metrics = noMetrics } = this.#parts;
    this.#running = signal;
    const connections = kernelConnections({
      ...this.#parts,
      sets: this.#sets,
      kernel: this.#kernel,
    });
    using _metrics = { [Symbol.dispose]: metrics.collector(connections) };
    await using group = new TaskGroup(signal);
    group.spawn('stale flows and ARP entries', (inner) => this.#stale.run(inner));
    group.spawn('WireGuard', (inner) => this.#encryption.run(inner));
    group.spawn('tunnel test', (inner) => this.#tunnelTest.run(inner));
    group.spawn('network reconciliation', (inner) => this.#keepReconciling(inner));
    const check = { ...this.#parts, kernel: this.#kernel, failed: this.#repairLater.bind(this) };
    group.spawn('rules check', (inner) => keepRules(check, this.#firewall, inner));
    group.spawn('host firewall', (inner) => this.#firewall.run(inner));
    const { hostFiles: files, clock, commands } = this.#parts;
    if (files !== undefined) {
      const parts = { files, clock, commands, countRepairs: this.#countRepairs };
      group.spawn('reverse-path filter', (inner) => this.#reversePath.run(parts, inner));
    }
    await group.settle();
  }

  async apply(update: NetworkUpdate, signal: AbortSignal): Promise<void> {
    const isJoin = onlyAddsPeers(this.#parts.nodeId, this.#topology, update.topology);
    const isWhole = update.complete || (update.topology !== undefined && !isJoin);
    if (update.complete) this.#sets.clear();
    if (isWhole || isJoin) this.#topology = update.topology;
    if (update.topology?.floating.length) this.#firewall.openingsChanged();
    for (const serviceId of update.remove) this.#sets.delete(serviceId);
    const mayFreeBridge = update.put.some((set) =>
      leavesNetwork(this.#sets.get(set.serviceId), set),
    );
    for (const set of update.put) this.#sets.set(set.serviceId, set);
    this.#hasUpdate = true;
    const needsIngress = !this.#bridgeReconciler.hasIngress && update.put.some(usesIngress);
    if (isWhole || update.remove.length > 0 || needsIngress || mayFreeBridge) this.#kicked.notify();
    const changed = [...update.remove, ...update.put.map(({ serviceId }) => serviceId)];
    try {
      if (this.#isCapable)
        await (isWhole ? this.#syncTopology(signal) : this.#kernel.update(changed, signal, isJoin));
      if (isJoin) this.#encryption.requestPass();
    } catch (error) {
      if (this.#dependsOnKernel) throw error;
      this.#repairLater(error, signal);
    } finally {
      this.#firstUpdate.resolve();
    }
  }

  /** Resolves once the first update has been written, or has failed. Until then `hasRoute` does not know an earlier daemon's routes. */
  async whenStarted(signal: AbortSignal): Promise<void> {
    await awaitSignal(this.#firstUpdate.promise, signal);
  }

  /** True when the host can reach `address`, which a container on another node has. */
  hasRoute(address: string): boolean {
    return this.#kernel.hasRoute(address);
  }

  /** See `NodePlan.bridgeSubnets`. */
  get bridgeSubnets(): readonly string[] {
    return this.#kernel.lastPlan?.bridgeSubnets ?? [];
  }

  /** See `KernelState.areBridgesEmpty`. */
  areBridgesEmpty(signal: AbortSignal): Promise<boolean> {
    return this.#kernel.areBridgesEmpty(signal);
  }

  /** Lets the kernel translate these published ports, and no others. A failure is repaired later. @param keys from `portKey` */
  async setBoundPorts(keys: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const changed = this.#kernel.setBoundPorts(keys);
    if (changed.length === 0 || !this.#isCapable) return;
    await this.#kernel.update(changed, signal).catch((error: unknown) => {
      this.#repairLater(error, signal);
    });
  }

  /** Opens these ports of the proxy in ufw or firewalld, and closes the others, in the background. */
  setOpenPorts(ports: readonly OpenPort[]): void {
    this.#openPorts = ports;
    this.#firewall.openingsChanged();
  }

  /**
   * For `shoal doctor`: why the last reconcile pass failed, and what the next one would change.
   * @throws ShoalError when the kernel cannot be compared
   */
  async audit(signal: AbortSignal): Promise<{ failure: string; repairs: readonly string[] }> {
    const failure = this.#failure || this.encryption.failure || this.#lost.warnings.join('; ');
    if (failure !== '') return { failure, repairs: [] };
    if (!this.#isCapable) throw new ShoalError('failedPrecondition', this.#overlayError);
    const reconcile = this.#kernel.rehearse.bind(this.#kernel);
    return { failure: '', repairs: await pendingRepairs({ ...this.#parts, reconcile }, signal) };
  }

  get isRunning(): boolean {
    return this.#running?.aborted === false;
  }

  /** What the kernel's state follows; undefined before the first update and after a failure. */
  get applied(): AppliedNetworks | undefined {
    const { plan } = this.#kernel;
    const topology = this.#topology;
    return plan && topology && { plan, topology, sets: this.#sets };
  }

  /** Removes the bridge of a network outside the topology now, instead of a moment after its last `ensure`. */
  async release(networkId: string, signal: AbortSignal): Promise<void> {
    this.#bridgeReconciler.release(networkId);
    await this.#reconcile(signal);
  }

  /** The name that the network has on the engine. */
  engineName(network: NodeNetwork): string {
    return engineName(network);
  }

  /**
   * Makes sure that the network's bridge and its kernel state exist. Concurrent callers share the work.
   * @throws ShoalError `engineRefused` with the cause when the network cannot be set up on this node; `engineUnavailable` and `tooBusy`
   * when a later call may succeed
   */
  async ensure(network: NodeNetwork, signal: AbortSignal): Promise<void> {
    if (network.predefined) return;
    this.#bridgeReconciler.touch(network.id);
    if (isEncrypted(network) && this.encryption.port === undefined) this.#ready.delete(network.id);
    if (this.#ready.has(network.id)) return;
    await this.#making.run(network.id, (shared) => this.#setUp(network, shared), signal);
  }

  isolate(signal: AbortSignal): Promise<void> {
    return this.#kernel.update([], signal);
  }

  /**
   * Enables hairpin mode for a container's bridge ports. Call it after every container start, and
   * after connecting a running container. A failure is repaired later.
   */
  async containerStarted(networks: readonly NodeNetwork[], signal: AbortSignal): Promise<void> {
    if (!this.#isCapable) return;
    try {
      for (const { id } of networks) await this.#kernel.enableHairpin(id, signal);
    } catch (error) {
      this.#repairLater(error, signal);
    }
  }

  /** The same as `containerStarted`, in the background, for the engine's network `engineId`. */
  containerConnected(engineId: string): void {
    const bridge = this.#bridgeReconciler.known.values().find((one) => one.engineId === engineId);
    if (bridge === undefined) return;
    this.#connected.add(bridge.network);
    this.#kicked.notify();
  }

  /**
   * Call this when a container has stopped or was removed, because an obsolete bridge may now be
   * removable.
   */
  containerEnded(): void {
    if (this.#bridgeReconciler.hasObsolete) this.#kicked.notify();
  }

  /**
   * Invalidates the cached network state. Call it when the engine has restarted or removed a
   * network.
   */
  forget(): void {
    this.#ready.clear();
    this.#isSyncDue = true;
    this.#kicked.notify();
  }

  /** The cluster's id of the engine's network `engineId`; undefined when it is not one of the cluster's. */
  async idOf(engineId: string, signal: AbortSignal): Promise<string | undefined> {
    const isIt = (bridge: { readonly engineId: string }): boolean => bridge.engineId === engineId;
    const found =
      this.#bridgeReconciler.known.values().find(isIt) ??
      (await this.#bridges.list(signal)).find(isIt);
    return found?.network.id;
  }

  /**
   * Resolves when no TCP connection is open to the task on ingress, or on a network where its service has a VIP. The caller's node translates
   * the destination, so connections to the task's own address count too.
   * @throws ShoalError when `conntrack` fails
   */
  async drained(taskId: string, signal: AbortSignal): Promise<void> {
    const { commands, clock } = this.#parts;
    // A new daemon learns the task's addresses from its first update.
    if (this.#isCapable) await this.whenStarted(signal);
    const plan = this.#kernel.lastPlan;
    if (plan === undefined) return;
    const flows = new Flows(commands);
    for (const address of backendAddresses(this.#sets.values(), taskId, plan)) {
      while (await flows.hasConnections(address, signal))
        await clock.sleep(limits.connectionPollMs, signal);
    }
  }

  /** See `resetConnections`. */
  async resetConnections(addresses: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const plan = this.#kernel.lastPlan;
    const containerPids = this.#containerPids.bind(this);
    if (plan) await resetConnections({ ...this.#parts, plan, containerPids }, addresses, signal);
  }

  async #containerPids(networkId: string, signal: AbortSignal): Promise<Map<string, number>> {
    const bridge = this.#bridgeReconciler.known.get(networkId);
    return bridge === undefined ? new Map() : await this.#bridges.containerPids(bridge, signal);
  }

  #newFirewall(): HostFirewall {
    return new HostFirewall({
      ...this.#parts,
      files: this.#parts.hostFiles,
      warningsChanged: this.#parts.statusChanged,
      openings: () => {
        const dataPathPort = this.#topology?.dataPathPort || defaultDataPathPort;
        const peers = vrrpPeers(this.#topology, this.#parts.nodeId);
        const own = this.#topology?.peers.find(({ nodeId }) => nodeId === this.#parts.nodeId);
        const ownAddresses = own ? [own.dataPathAddress, ...own.otherAddresses] : [];
        const ports = this.#openPorts;
        return ports && { dataPathPort, ports, vrrpPeers: peers, ownAddresses };
      },
    });
  }

  #newStandbyLinks(): WireGuardLinks {
    return new WireGuardLinks({
      ...this.#parts,
      error: () => this.#overlayError || this.#encryption.standbyError,
      applied: () => this.#kernel.plan && this.#encryption.plan,
      sync: async (signal) => {
        if (!this.#isCapable || !this.#hasUpdate) return;
        await this.#kernel.sync(signal);
        await this.#encryption.sync(signal);
        this.#encryption.requestPass();
      },
    });
  }

  #newEncryption(countRepairs: CountRepairs): Encryption {
    return new Encryption({
      ...this.#parts,
      countRepairs,
      statusChanged: this.#reportStatus.bind(this),
      plan: () => this.#kernel.plan,
      isComplete: () => this.#hasUpdate && this.#bridgeReconciler.isListed,
      changed: () => {
        this.#isSyncDue = true;
        this.#kicked.notify();
      },
    });
  }

  /** With a mesh, the routes to a new peer work only once WireGuard has the peer too. A failure of WireGuard is reported in `mesh`. */
  async #syncTopology(signal: AbortSignal): Promise<void> {
    await this.#kernel.sync(signal);
    const { plan } = this.#kernel;
    if (plan === undefined || !hasMesh(plan) || this.encryption.failure !== '') return;
    await this.#encryption.sync(signal).catch((error: unknown) => {
      this.#repairLater(error, signal);
    });
    if (!plan.canEncrypt) await this.#kernel.sync(signal);
  }

  async #setUp(network: NodeNetwork, signal: AbortSignal): Promise<void> {
    const isOverlay = network.localDriver === '';
    try {
      if (isOverlay && !network.ingress) this.#requireOverlays();
      const needsWireGuard = isOverlay && isEncrypted(network);
      if (needsWireGuard) this.#encryption.requireCapable();
      await this.#bridgeReconciler.ensure(network, signal);
      if (isOverlay && this.#isCapable) await this.#route(network, signal);
      if (needsWireGuard) {
        await this.#encryption.sync(signal);
        await this.#kernel.sync(signal);
      }
      if (isOverlay) await this.#firewall.whenOpened(signal);
      this.#bridgeReconciler.touch(network.id);
      this.#ready.add(network.id);
    } catch (cause) {
      if (!isShoalError(cause) || cause.code.startsWith('engine') || signal.aborted) throw cause;
      if (cause.code === 'tooBusy') throw cause;
      const message = `network ${network.name} cannot be set up on this node: ${cause.message}`;
      throw new ShoalError('engineRefused', message, { cause });
    } finally {
      this.#kicked.notify();
    }
  }

  /** The engine's nftables backend keeps deleting the rule that opens such a bridge, so only a new bridge is a lasting repair. */
  #replaceUntrusting(devices: readonly string[]): void {
    this.#untrustingDevices = devices;
    for (const bridge of this.#untrusting) this.#bridgeReconciler.replaceOnceEmpty(bridge);
  }

  #requireOverlays(): void {
    const reason = this.#overlayError || (this.#parts.addressError?.() ?? '');
    if (reason !== '') throw new ShoalError('failedPrecondition', reason);
  }

  /** A node can serve its own published tasks without the kernel state, so a failure that repeats makes the ingress bridge a local one. */
  async #route(network: NodeNetwork, signal: AbortSignal): Promise<void> {
    if (!network.ingress) return await this.#kernel.sync(signal);
    const error = (await this.#syncFailure(signal)) && (await this.#syncFailure(signal));
    if (error === undefined) return;
    this.#parts.log.at('warn', 'cannot route the ingress network; it serves only this node', {
      error,
    });
    this.#isSyncDue = true;
    await this.#bridgeReconciler.makeLocal(network, signal);
  }

  async #syncFailure(signal: AbortSignal): Promise<ShoalError | undefined> {
    return await errorOf(this.#kernel.sync(signal), signal);
  }

  #repairLater(error: unknown, signal: AbortSignal): void {
    if (!isShoalError(error) || signal.aborted) throw error;
    this.#isSyncDue = true;
    this.#kicked.notify();
  }

  async #keepReconciling(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    let periodEndsAtMs = clock.nowMs() + limits.networkReconcileMs;
    while (!signal.aborted) {
      if (clock.nowMs() >= periodEndsAtMs) {
        periodEndsAtMs = clock.nowMs() + limits.networkReconcileMs;
        if (!this.#isCapable) await this.probe(signal);
        else await this.#encryption.probe(signal);
        this.#isSyncDue = true;
      }
      const connected = [...this.#connected];
      this.#connected.clear();
      await this.containerStarted(connected, signal);
      const startedAtMs = clock.nowMs();
      const isSettled = await this.#reconcile(signal);
      this.#reportStatus();
      // Space out the passes in proportion to their duration, so that a busy engine is queried less
      // often.
      const gapMs = Math.min(2 * (clock.nowMs() - startedAtMs), bridgeSpareMs);
      await clock.sleep(Math.max(gapMs, networkPassGapMs), signal);
      const durationMs = isSettled ? Math.max(0, periodEndsAtMs - clock.nowMs()) : bridgeSpareMs;
      await this.#kicked.waitUpTo({ clock, durationMs, signal });
    }
  }

  /**
   * Runs one reconcile pass over bridges and kernel state. @returns false when the pass should be
   * repeated soon
   */
  async #reconcile(signal: AbortSignal): Promise<boolean> {
    const wasListed = this.#bridgeReconciler.isListed;
    let failure: ShoalError | undefined;
    const noteFailure = (error: unknown): true => {
      if (!isShoalError(error) || signal.aborted) throw error;
      // The executor reports a lost engine. It does not notice one broken call, so the pass is still repeated.
      if (error.code !== 'engineUnavailable') failure = error;
      return true;
    };
    let isUnfinished = await this.#bridgeReconciler.reconcile(signal).catch(noteFailure);
    if (this.#isCapable && (this.#isSyncDue || wasListed !== this.#bridgeReconciler.isListed)) {
      this.#isSyncDue = false;
      const listed = [...this.#bridgeReconciler.known.values()];
      await this.#kernel.sync(signal).catch(noteFailure);
      const { plan } = this.#kernel;
      if (plan && this.#lost.compare(listed, plan, this.#parts.clock.nowMs())) {
        this.#isSyncDue = true;
        isUnfinished = true;
      }
    }
    this.#encryption.requestPass();
    this.#noteFailure(failure);
    return failure === undefined && !isUnfinished;
  }

  #noteFailure(error: ShoalError | undefined): void {
    if (error !== undefined) this.#isSyncDue = true;
    if (error !== undefined && error.message !== this.#failure)
      this.#parts.log.at('warn', 'cannot reconcile overlay networks; retrying', { error });
    this.#failure = error?.message ?? '';
  }

  #reportStatus(): void {
    const { publicKey, error, silentTunnels } = this.encryption;
    const status = `${this.localIngressOnly} ${this.#overlayError} ${publicKey} ${error} ${silentTunnels.join()} ${JSON.stringify(this.mesh)}`;
    if (status !== this.#reportedStatus) this.#parts.statusChanged();
    this.#reportedStatus = status;
  }
}

function untrustingWarning({ network }: Bridge): string {
  return `network ${network.name} pauses on this node whenever a container starts or stops, because an engine before 28.2 created its bridge: drain the node once, and stop its other containers on that network`;
}
