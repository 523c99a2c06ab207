import type { ByteStream, StreamOpener, StreamTarget } from '../common/ports/streams.ts';
import { removeKeepingGuards } from './controlapi/services/guards.ts';
import type { Calendar } from '../common/pure/time/calendar.ts';
import { attempt, ShoalError } from '../common/pure/errors.ts';
import { asId, type ServiceId } from '../common/pure/ids.ts';
import type {
  ClusterApi,
  ClusterRotations,
  ClusterView,
  Filters,
  JoinTokens,
  KeptLogNames,
  LogMessage,
  LogOptions,
  LogSelector,
  NetworkView,
  NodeView,
  RequestContext,
  RowList,
  ServiceUpdateOptions,
  ServiceView,
  TaskView,
  TimelineQuery,
} from '../proto/ports/cluster-api.ts';
import { awaitSignal } from '../common/run/await-signal.ts';
import type { RpcChannel } from '../common/ports/rpc.ts';
import type { TokenApi } from '../proto/ports/token-api.ts';
import type { SecretApis } from '../proto/ports/secret-api.ts';
import {
  NodeRole,
  type ClusterSpec,
  type NetworkSpec,
  type NodeSpec,
  type ServiceSpec,
} from '../proto/gen/specs.ts';
import type { TimelineLine } from '../proto/gen/changeset.ts';
import type { ServiceExplanation } from '../proto/http/explanation.ts';
import type { TimelineReport } from '../proto/http/timeline.ts';
import { explainService } from './reports/explain/explain-service.ts';
import { storedUnlockKey, type UnlockKeySync } from './ca/unlock-key.ts';
import type { CallBroker } from './agents/calls/call-broker.ts';
import type { RouteCertificates } from './https/route-certificates.ts';
import type { LogBroker } from './logs/broker/log-broker.ts';
import { keptQuery, logRequest, withKept } from './logs/log-target.ts';
import { clusterNowMs } from './store/cluster-time.ts';
import type { StoreView } from './store/view.ts';
import type { LocationGuard } from './backups/repository/location-guard.ts';
import { awaitDemotion, type StoreChanges } from './controlapi/nodes/await-demotion.ts';
import { prepareRoot, withCaUpdate } from './controlapi/cluster/ca-update.ts';
import { NotifierControl } from './reports/api/notifier-control.ts';
import { ProblemControl, type DaemonFacts } from './reports/api/problem-control.ts';
import { EncryptionControl } from './controlapi/cluster/encryption-control.ts';
import { AddressControl } from './controlapi/cluster/address-control.ts';
import { RiskControl } from './reports/api/risk-control.ts';
import {
  renameClusterChange,
  requireCluster,
  updateClusterChange,
} from './controlapi/cluster/cluster.ts';
import { allNetworks, createNetworkChange, findNetwork } from './controlapi/networks/network.ts';
import { removeNetwork } from './controlapi/networks/removal.ts';
import {
  filterNodes,
  findNode,
  isLeavingManagers,
  removeNodeChange,
  updateNodeChange,
  type ManagersSeen,
} from './controlapi/nodes/node.ts';
import { checkContainersMayGo } from './lifecycle/kept-database.ts';
import { isDeployed } from './stacks/rules/deployed.ts';
import { filterServices, findService } from './controlapi/services/service.ts';
import { checkNoUnreportedFork } from './volumes/api/unreported-forks.ts';
import { admitService, type ServiceRequest } from './controlapi/services/admission.ts';
import { RemovalControl } from './reports/api/node-removal.ts';
import { MoveControl } from './controlapi/moves/move-control.ts';
import { RouteControl, type TrafficParts } from './routes/route-control.ts';
import { SecretControl } from './controlapi/secrets/secret-control.ts';
import { ViewList } from './controlapi/row-list.ts';
import type { StackParts } from './stacks/plan/planner.ts';
import { StackControl } from './stacks/stack-control.ts';
import { submitAnyway, submitChange } from './proposer/submit.ts';
import { TaskContainers } from './access/task-containers.ts';
import { taskView } from './controlapi/tasks/task-view.ts';
import { timelineReport } from './controlapi/events/timeline.ts';
import { filterTasks, findTask } from './controlapi/tasks/task.ts';
import { UpdateControl } from './images/updates/update-control.ts';
import {
  clusterView,
  liveNodeIds,
  networkView,
  nodeView,
  serviceView,
  withoutSkippedRun,
  type ManagersView,
} from './controlapi/views.ts';
import { withoutLeftBehind } from './standby/rules/fenced.ts';
import { TokenControl } from './access/tokens/token-control.ts';
import { HistoryControl } from './reports/usage/history-control.ts';
import { UsageControl } from './reports/usage/usage-control.ts';
import { ArchiveControl } from './volumes/archives/archive-control.ts';
import { BackupControl } from './backups/volumes/backup-control.ts';
import { CheckControl } from './backups/repository/check-control.ts';
import { VolumeControl } from './volumes/api/volume-control.ts';
import { VolumeMoveControl } from './volumes/moves/move-control.ts';
import { runJobChange, stopJobChange } from './controlapi/services/job.ts';
import { promoteChange } from './controlapi/services/rollout.ts';
import { ImageControl } from './images/pushed/image-control.ts';
import { LoginControl } from './images/registry-logins.ts';
import { TreeControl } from './stacks/files/tree-control.ts';
import type { TreeKeeper } from './stacks/files/tree-keeper.ts';
import { unreportedLosses, withEmptyStarts, type Losses } from './volumes/api/empty-start.ts';
import { ClusterRestoreControl } from './backups/cluster-restore/cluster-restore-control.ts';
import { viewFor } from './access/scope/scoped-view.ts';
import { submitInScope } from './access/stack-tokens/service-request.ts';
import { newSizes } from './controlapi/services/standbys.ts';
import { StandbyControl } from './standby/api/standby-control.ts';
import { checkDataFits } from './standby/api/standby-fit.ts';
import { timelineFor } from './access/stack-tokens/scoped-releases.ts';
import { keepMachineChange } from './controlapi/nodes/keep-machine.ts';
import { VariableControl } from './stacks/variables/variable-control.ts';
import { logGaps } from './logs/log-gaps.ts';
import { checkVersionStep } from './volumes/api/version-step.ts';
import { surveyKeptLogs } from './logs/kept-logs.ts';
import { nodesOf, type ControlParts } from './controlapi/control-parts.ts';

export interface ControlApiParts
  extends
    Omit<ControlParts, 'channelTo' | 'openStream'>,
    ManagersSeen,
    DaemonFacts,
    TrafficParts,
    Pick<StackParts, 'pendingView'> {
  readonly logs: Pick<LogBroker, 'read'>;
  /** Sends RPCs from this manager to nodes. If absent, `channelTo` throws. */
  readonly calls?: Pick<CallBroker, 'channelTo'>;
  /** Opens byte streams to nodes. If absent, `openStream` throws. */
  readonly streams?: StreamOpener;
  readonly locationGuard?: LocationGuard;
  readonly calendar: Calendar;
  /** Absent if this manager has no key file. */
  readonly unlockKey?: Pick<UnlockKeySync, 'sync'> | undefined;
  readonly takeBackup: (signal: AbortSignal) => Promise<Uint8Array>;
  /**
   * Store change notifications. If absent, node removal and promotion do not wait for a pending
   * demotion.
   */
  readonly changes?: StoreChanges;
  readonly certificates?: RouteCertificates | undefined;
  readonly treeKeeper?: TreeKeeper | undefined;
  readonly timeline: () => readonly TimelineLine[];
  readonly hostWallMs?: () => number;
  readonly newServiceId: () => ServiceId;
}

/**
 * Implements the cluster API on a manager. Each method either reads after a linearizable read
 * barrier, or computes one change set and submits it.
 */
export class ControlApi implements ClusterApi {
  readonly files: SecretApis;
  readonly tokens: TokenApi;
  readonly logins: LoginControl;
  readonly variables: VariableControl;
  readonly notifiers: NotifierControl;
  readonly images: ImageControl;
  readonly moves: MoveControl;
  readonly removals: RemovalControl;
  readonly containers: TaskContainers;
  readonly problems: ProblemControl;
  readonly encryption: EncryptionControl;
  readonly addresses: AddressControl;
  readonly risks: RiskControl;
  readonly routes: RouteControl;
  readonly stacks: StackControl;
  readonly updates: UpdateControl;
  readonly trees: TreeControl;
  readonly usage: UsageControl;
  readonly history: HistoryControl;
  readonly volumes: VolumeControl;
  readonly volumeMoves: VolumeMoveControl;
  readonly standbys: StandbyControl;
  readonly clusterRestore: ClusterRestoreControl;
  readonly volumeBackups: BackupControl;
  readonly volumeArchives: ArchiveControl;
  readonly backupChecks: CheckControl;
  readonly #parts: ControlApiParts & ControlParts;
  /** Resolves when all earlier `createNetwork` calls have finished. */
  #networkCreates: Promise<void> = Promise.resolve();

  constructor(given: ControlApiParts) {
    const parts: ControlApiParts & ControlParts = {
      ...given,
      channelTo: (nodeId) => this.channelTo(nodeId),
      openStream: (target, signal) => this.openStream(target, signal),
    };
    this.#parts = parts;
    this.files = {
      secret: new SecretControl('secret', parts),
      config: new SecretControl('config', parts),
    };
    this.containers = new TaskContainers(parts);
    this.moves = new MoveControl(parts);
    this.removals = new RemovalControl(parts, this);
    this.problems = new ProblemControl(parts);
    this.encryption = new EncryptionControl(parts);
    this.addresses = new AddressControl(parts);
    this.risks = new RiskControl(parts);
    this.routes = new RouteControl(parts);
    this.history = new HistoryControl(parts, this);
    this.usage = new UsageControl(parts, parts.channelTo);
    this.volumes = new VolumeControl(parts);
    this.standbys = new StandbyControl(parts);
    this.volumeMoves = new VolumeMoveControl(parts);
    this.clusterRestore = new ClusterRestoreControl(parts);
    this.volumeBackups = new BackupControl(parts);
    this.volumeArchives = new ArchiveControl(parts);
    this.backupChecks = new CheckControl(parts);
    this.stacks = new StackControl(parts, this);
    this.updates = new UpdateControl(parts);
    this.trees = new TreeControl(parts);
    this.tokens = new TokenControl(parts);
    this.logins = new LoginControl(parts);
    this.variables = new VariableControl(parts);
    this.notifiers = new NotifierControl(parts);
    this.images = new ImageControl(parts);
  }

  getCluster(context: RequestContext): Promise<ClusterView> {
    return this.#read(context, (view) => clusterView(requireCluster(view)));
  }

  getJoinTokens(context: RequestContext): Promise<JoinTokens> {
    return this.#read(context, (view) => {
      const keys = view.authority()?.keys;
      if (keys === undefined) throw new ShoalError('notFound', 'the cluster has no authority');
      return { worker: keys.workerJoinToken, manager: keys.managerJoinToken };
    });
  }

  getUnlockKey(context: RequestContext): Promise<string> {
    return this.#parts.unlockKey?.sync(context.signal) ?? this.#read(context, storedUnlockKey);
  }

  async updateCluster(
    context: RequestContext,
    version: number,
    spec: ClusterSpec,
    rotations: ClusterRotations = {},
  ): Promise<void> {
    const { ca, proposer, unlockKey } = this.#parts;
    const prepared = await this.#read(context, (view) =>
      prepareRoot(ca, view, { spec, rotations }),
    );
    const keyBefore = storedUnlockKey(proposer.view);
    await submitChange(this.#parts, context, (view) => {
      const change = updateClusterChange(requireCluster(view), version, spec);
      return withCaUpdate(change, view, { ...ca, spec, rotations, prepared });
    });
    if (storedUnlockKey(proposer.view) !== keyBefore) await unlockKey?.sync(context.signal);
  }

  renameCluster(context: RequestContext, name: string): Promise<void> {
    return submitChange(this.#parts, context, (view) => renameClusterChange(view, name));
  }

  backup(context: RequestContext): Promise<Uint8Array> {
    return this.#parts.takeBackup(context.signal);
  }

  listNodes(context: RequestContext, filters: Filters): Promise<RowList<NodeView>> {
    return this.#read(context, (view) => {
      const managers = this.#managers();
      return new ViewList(filterNodes(view, filters), (row) => nodeView(row, managers));
    });
  }

  getNode(context: RequestContext, ref: string): Promise<NodeView> {
    return this.#read(context, (view) => nodeView(findNode(view, ref), this.#managers()));
  }

  #managers(): ManagersView {
    const { leaderNodeId, isReachable } = this.#parts;
    return { leaderId: leaderNodeId(), isReachable };
  }

  async updateNode(
    context: RequestContext,
    ref: string,
    version: number,
    spec: NodeSpec,
  ): Promise<void> {
    // Wait for a pending demotion. Otherwise the promotion would cancel it and the node would keep
    // its old Raft log.
    if (spec.role === NodeRole.manager) await this.#awaitDemotion(context, ref);
    await submitChange(this.#parts, context, (view) =>
      updateNodeChange(view, ref, { version, spec }, this.#parts),
    );
  }

  async removeNode(context: RequestContext, ref: string, force: boolean): Promise<void> {
    await this.#awaitDemotion(context, ref);
    await submitAnyway(this.#parts, context, (view) => removeNodeChange(view, ref, force));
  }

  async keepMachine(
    context: RequestContext,
    ref: string,
    machine: string,
    isDryRun: boolean,
  ): Promise<void> {
    if (isDryRun) await this.#read(context, (view) => keepMachineChange(view, ref, machine));
    else await submitAnyway(this.#parts, context, (view) => keepMachineChange(view, ref, machine));
  }

  async #awaitDemotion(context: RequestContext, ref: string): Promise<void> {
    const { changes, proposer } = this.#parts;
    if (changes === undefined) return;
    const { id } = await this.#read(context, (view) => findNode(view, ref));
    await awaitDemotion(changes, () => isLeavingManagers(proposer.view, id), context.signal);
  }

  async createService(
    context: RequestContext,
    spec: ServiceSpec,
  ): Promise<{ readonly id: string; readonly warnings: readonly string[] }> {
    const id = this.#parts.newServiceId();
    return { id, warnings: await this.#admit(context, { kind: 'create', id, spec }) };
  }

  async #admit(
    context: RequestContext,
    request: ServiceRequest,
    answers: readonly string[] = [],
  ): Promise<readonly string[]> {
    const { scope, signal } = context;
    const submit = (): Promise<readonly string[]> => this.#submitService(context, request, answers);
    if (scope === undefined) return await submit();
    await this.#parts.proposer.barrier(signal);
    return await submitInScope(nodesOf(this.#parts, context), scope, request, submit);
  }

  async #submitService(
    context: RequestContext,
    request: ServiceRequest,
    answers: readonly string[],
  ): Promise<readonly string[]> {
    const { calendar, certificates } = this.#parts;
    const { role, scope } = context;
    const parts = { calendar, role, scope, secrets: certificates?.secrets };
    const nodes = nodesOf(this.#parts, context);
    const seen = nodes.view;
    if (request.kind === 'update' || request.kind === 'rollback')
      await checkVersionStep(nodes, request, parts, answers);
    const hasMounts = 'spec' in request && (request.spec.task?.container?.mounts.length ?? 0) > 0;
    const tried = hasMounts && attempt(() => admitService(seen, request, parts));
    let losses: Losses | undefined;
    if (tried && 'spec' in tried) {
      await checkDataFits(nodes, newSizes(seen, tried.spec));
      losses = await unreportedLosses(nodes, seen, [tried.spec], context.signal);
      if (request.kind === 'update')
        await checkNoUnreportedFork(nodes, seen, tried.spec, context.signal);
    }
    return await submitChange(this.#parts, context, (view) =>
      withEmptyStarts(view, admitService(view, request, parts), losses),
    );
  }

  listServices(
    context: RequestContext,
    filters: Filters,
    withStatus: boolean,
  ): Promise<RowList<ServiceView>> {
    return this.#read(context, (view) => {
      const liveNodes = liveNodeIds(withStatus ? view.nodes() : []);
      const rows = filterServices(view, filters).map((row) => ({
        row: withoutSkippedRun(view, row),
        tasks: withStatus
          ? { all: withoutLeftBehind(view, view.tasksOfService(row.id)), liveNodes }
          : undefined,
      }));
      return new ViewList(rows, ({ row, tasks }) => serviceView(row, tasks));
    });
  }

  getService(context: RequestContext, ref: string): Promise<ServiceView> {
    return this.#read(context, (view) =>
      serviceView(withoutSkippedRun(view, findService(view, ref)), undefined),
    );
  }

  async updateService(
    context: RequestContext,
    ref: string,
    version: number,
    spec: ServiceSpec,
    options?: ServiceUpdateOptions,
  ): Promise<{ readonly warnings: readonly string[] }> {
    const kind = options?.rollback === true ? 'rollback' : 'update';
    return { warnings: await this.#admit(context, { kind, ref, version, spec }, options?.answers) };
  }

  removeService(context: RequestContext, ref: string): Promise<void> {
    return submitAnyway(this.#parts, context, (view) => {
      const service = findService(view, ref);
      if (isDeployed(view, service.current.spec)) checkContainersMayGo(view, [service]);
      return removeKeepingGuards(view, service, ref);
    });
  }

  runJob(
    context: RequestContext,
    ref: string,
    { replace }: { readonly replace: boolean },
  ): Promise<{ readonly id: string; readonly iteration: number }> {
    return submitChange(this.#parts, context, (view) => {
      const service = findService(view, ref);
      const change = runJobChange(service, replace);
      // In a stale view, `ref` may match the start of an id although it is a new service's name.
      return {
        ...change,
        result: { id: service.id, iteration: change.result },
        needsFreshView: true,
      };
    });
  }

  stopJob(context: RequestContext, ref: string): Promise<number> {
    return submitAnyway(this.#parts, context, (view) => stopJobChange(findService(view, ref)));
  }

  promoteService(context: RequestContext, ref: string): Promise<string> {
    return submitChange(this.#parts, context, (view) =>
      promoteChange(findService(view, ref), clusterNowMs(view, this.#parts.wallMs())),
    );
  }

  explainService(context: RequestContext, ref: string): Promise<ServiceExplanation> {
    return this.#read(context, (view) =>
      explainService(view, findService(view, ref), clusterNowMs(view, this.#parts.wallMs())),
    );
  }

  timeline(context: RequestContext, query: TimelineQuery): Promise<TimelineReport> {
    return this.#read(context, (view) =>
      timelineFor(
        this.#parts.proposer.view,
        context,
        timelineReport(view, this.#parts.timeline(), query, context.scope),
      ),
    );
  }

  listTasks(context: RequestContext, filters: Filters): Promise<RowList<TaskView>> {
    return this.#read(
      context,
      (view) => new ViewList(filterTasks(view, filters), (task) => taskView(task, view)),
    );
  }

  getTask(context: RequestContext, ref: string): Promise<TaskView> {
    return this.#read(context, (view) => taskView(findTask(view, ref), view));
  }

  // Network reads skip the read barrier: they are listed together with the engine's local networks,
  // which must be available without a leader.

  async listNetworks(context: RequestContext): Promise<readonly NetworkView[]> {
    return allNetworks(viewFor(this.#parts.proposer.view, context)).map(networkView);
  }

  async getNetwork(context: RequestContext, ref: string): Promise<NetworkView> {
    return networkView(findNetwork(viewFor(this.#parts.proposer.view, context), ref));
  }

  /**
   * Creates a network. Calls are serialised, because concurrent ones would pick the same subnet and
   * have to retry.
   */
  createNetwork(context: RequestContext, spec: NetworkSpec): Promise<string> {
    const id = asId<'network'>(this.#parts.newServiceId());
    const earlier = this.#networkCreates;
    const created = awaitSignal(earlier, context.signal).then(() =>
      submitChange(this.#parts, context, (view) => createNetworkChange(view, id, spec)),
    );
    this.#networkCreates = Promise.allSettled([earlier, created]).then(() => undefined);
    return created;
  }

  removeNetwork(context: RequestContext, ref: string): Promise<void> {
    return removeNetwork(this.#parts, context, ref);
  }

  channelTo(nodeId: string): RpcChannel {
    const { calls } = this.#parts;
    if (calls === undefined) throw new ShoalError('unavailable', 'this manager cannot call nodes');
    return calls.channelTo(asId(nodeId));
  }

  async openStream(target: StreamTarget, signal: AbortSignal): Promise<ByteStream> {
    const { streams } = this.#parts;
    if (streams === undefined) throw new ShoalError('unavailable', 'this manager has no streams');
    return await streams.openStream(target, signal);
  }

  async *logs(
    context: RequestContext,
    selector: LogSelector,
    options: LogOptions,
  ): AsyncIterable<readonly LogMessage[]> {
    const { logs, proposer } = this.#parts;
    const request = await this.#read(context, (view) =>
      logRequest(view, selector, options, this.#parts.timeline()),
    );
    const query = keptQuery(viewFor(proposer.view, context), selector, request.target);
    const isSurveyed = options.readsKept === true && selector.kind !== 'task';
    const kept = isSurveyed
      ? await surveyKeptLogs(nodesOf(this.#parts, context), query)
      : undefined;
    const read = (how: LogOptions): AsyncIterable<readonly LogMessage[]> =>
      logs.read(request.target, how, context.signal);
    if (options.namesGaps === true)
      yield await logGaps(proposer.view, request, read, kept, this.#parts.timeline());
    yield* logs.read(withKept(request, kept?.logs ?? []), request.options, context.signal);
  }

  async keptLogNames(context: RequestContext, stack: string): Promise<KeptLogNames> {
    await this.#parts.proposer.barrier(context.signal);
    const query = { stack, serviceIds: [], names: [] };
    const { logs, silent } = await surveyKeptLogs(nodesOf(this.#parts, context), query);
    const tasks = logs.filter(({ taskId }) => taskId !== '');
    return { names: [...new Set(tasks.map(({ serviceName }) => serviceName))], silent };
  }

  async #read<Result>(context: RequestContext, read: (view: StoreView) => Result): Promise<Result> {
    await this.#parts.proposer.barrier(context.signal);
    return read(viewFor(this.#parts.proposer.view, context));
  }
}
