import { TrafficTable } from '../../../manager/traffic/traffic-table.ts';
import { createHash } from 'node:crypto';
import { translateProject } from '../../../cli/compose/translate/translate.ts';
import { systemCalendar } from '../../../common/platform/calendar.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { ControlApi } from '../../../manager/api.ts';
import { ReleaseDecider } from '../../../manager/stacks/release/release-decider.ts';
import { OneOffDecider } from '../../../manager/stacks/one-offs/one-off-decider.ts';
import { standardDeciders } from '../../../manager/deciders.ts';
import { assignmentOf } from '../../../manager/agents/dispatcher/assignment.ts';
import { identityChange } from '../../../manager/agents/dispatcher/slot-identity.ts';
import { suspendedError } from '../../../common/pure/docker/restart-rules.ts';
import { inPlaceOf } from '../../../manager/agents/dispatcher/in-place.ts';
import { isStoppedForReboot } from '../../../manager/specs/tasks/exits.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { PendingView } from '../../../manager/store/pending-view.ts';
import { isPlaced, isTerminal } from '../../../manager/store/task-state.ts';
import {
  decodeBackupJob,
  encodeBackupResult,
  newBackupResult,
} from '../../../proto/gen/backups.ts';
import { readProject } from '../../../node/httpapi/shapes/release-reader.ts';
import {
  CheckpointState,
  newCluster,
  newClusterLifecycle,
  newNetwork,
  newTaskRestart,
  newTaskStatus,
  RestartPhase,
  newVolumeInventory,
  ReturnPhase,
  Table,
  TaskState,
  VolumeOperationState,
} from '../../../proto/gen/objects.ts';
import { newClusterSpec, newNetworkSpec, newPlatform } from '../../../proto/gen/specs.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { foundIdentity, isSettled } from '../../../worker/task/image-volumes.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { DeciderRig } from '../deciders/decider-rig.ts';
import { noCa } from '../fakes/no-signer.ts';
import { context, ControlRig } from './control-rig.ts';
import { putValue } from './store-fixture.ts';
import { StoreProposer } from './store-proposer.ts';
import { Disturbances } from '../../../manager/orchestrator/verdict/disturbances.ts';
import { checkpointDraft, takingRelease } from '../../../manager/stacks/checkpoints/rules/steps.ts';
import { checkpointScope } from '../../../manager/stacks/checkpoints/rules/scope.ts';
import { putOperation, volumesOfOperation } from '../../../manager/volumes/rules/changes.ts';
import { activeRelease, lastGood } from '../../../manager/stacks/rules/stack.ts';
import { withUpgrade } from '../../../manager/stacks/postgres-upgrade/rules/progress.ts';
import { isUpgrading } from '../../../manager/stacks/rules/data-hold.ts';

const sha256 = (bytes) => createHash('sha256').update(bytes).digest();

/** Translates Compose services, and other top-level keys in `more`, to the body of a request. */
export function requestOf(
  services,
  { name = 'shop', options = {}, projectMount = () => undefined, ...more } = {},
) {
  const model = {
    name,
    networks: { default: { name: `${name}_default` } },
    ...more,
    services: Object.fromEntries(
      Object.entries(services).map(([key, service]) => [
        key,
        { image: `${key}:1`, networks: { default: null }, ...service },
      ]),
    ),
  };
  const { request } = translateProject(model, {
    variable: () => undefined,
    projectMount,
  });
  return JSON.parse(JSON.stringify({ ...request, ...options }));
}

/**
 * Two nodes, the control API and all deciders. A decider runs only for the keys that store events or its own
 * timers give it, so a missing wake-up fails a test. An image's tag says what its containers do: `crash` exits with 1,
 * `exit` with 0, and `hang` never becomes healthy. Other jobs complete, and other services run.
 */
export class ReleasesRig extends DeciderRig {
  readonly proposer = new StoreProposer(this.fixture);
  /** The service and image of each container that has started, as `web web:1`. */
  readonly started = [];
  /** The images that the registry was asked about. */
  readonly lookups = [];
  /** Changes the digest of every tag. */
  registryGeneration = 0;
  /** If set, the leader changes after every change set of the release decider. */
  losesLeaders = false;
  /** False if the test runs agents of its own. */
  playsNodes = true;
  /** The ids of the nodes that report nothing. */
  silentNodes = [];
  /** Is called whenever a container has started. */
  onReport = () => undefined;
  /** The paths that each image, such as `db:1`, declares as volumes. */
  imageVolumes = {};
  /** By node: the content of each host path (empty for an empty directory, null if unreadable), or why the node does not answer. */
  hostPaths = {};
  /** The nodes that were asked about host paths. */
  readonly surveyed = [];
  readonly api;
  /** The clock of the requests to `api`. `run` does not advance it. */
  readonly apiClock = new VirtualClock();
  /** The figures that the leader has heard. */
  traffic = new TrafficTable();
  /** What the next leader knows about the fetches of images. Without it, nothing waits for them. */
  images;
  /** Undefined if the test takes checkpoints itself. */
  checkpointOutcome = { state: CheckpointState.checkpointKept };
  /** Each node's estimate of a checkpoint. Undefined for a node that gives none. */
  checkpointObstacle = '';
  /** Returns the fields of a backup job's result. */
  jobResult;
  /** Answers the calls to nodes, other than surveys. */
  answerCall;
  /** Says whether the containers of a pinned image crash, whatever its tag. */
  crashes = (_image) => false;
  /** Further deciders of the next leader. */
  moreDeciders = [];
  #term = 0;
  #deciders = [];
  #timers = [];
  #ids = 0;
  readonly #watcher = this.fixture.store.watch(undefined, () => undefined);

  readonly caller = {
    context: { ...context, role: 'admin' },
    authorizeSpec: async () => undefined,
    authorizeRemoval: async () => undefined,
    lookUpImage: async (image) => {
      this.lookups.push(image);
      if (image.endsWith(':missing')) return { kind: 'missing', message: `${image} not found` };
      if (image.endsWith(':silent')) return { kind: 'unpinned', message: 'no answer' };
      const digest = `sha256:${sha256(image + this.registryGeneration).toString('hex')}`;
      return { kind: 'found', digest, platforms: [] };
    },
  };

  constructor({ level = newestLevel } = {}) {
    super();
    const pools = { addressPools: ['10.0.0.0/8'], subnetSize: 24 };
    const lifecycle = newClusterLifecycle({ level, ...pools });
    const spec = newClusterSpec({ taskHistoryRetentionLimit: 5 });
    const ingress = newNetworkSpec({ name: 'ingress', driver: 'overlay', ingress: true });
    this.fixture.change({
      ops: [createOp({ kind: 'cluster', value: newCluster({ id: 'c1', spec, lifecycle }) })],
    });
    this.fixture.change({
      ops: [createOp({ kind: 'network', value: newNetwork({ id: 'ingress', spec: ingress }) })],
    });
    const platform = newPlatform({ os: 'linux', architecture: 'x86_64' });
    for (const id of ['n1', 'n2'])
      this.node(id, { description: { platform, volumes: newVolumeInventory() } });
    this.api = new ControlApi({
      ...new ControlRig().parts,
      ca: {
        ...noCa,
        clock: this.apiClock,
        signer: { ...noCa.signer, sha256 },
        entropy: { bytes: () => sha256(this.#newId()) },
      },
      proposer: this.proposer,
      calls: {
        channelTo: (id) => ({
          unary: async (method, request) =>
            this.answerCall?.(method, request, id) ?? this.#survey(id, request),
        }),
      },
      streams: { openStream: async (target) => this.#answerJob(target) },
      newSetId: this.proposer.newSetId,
      newServiceId: () => this.#newId(),
      wallMs: () => this.fixture.wallMs,
      timeline: () => this.fixture.store.timeline(),
      pendingView: () => new PendingView(this.fixture.store),
    });
    this.newLeader();
    this.run();
  }

  #survey(nodeId, { names, digest }) {
    const paths = this.hostPaths[nodeId] ?? (digest ? {} : 'this manager cannot call nodes');
    if (typeof paths === 'string') throw new ShoalError('unavailable', paths);
    this.surveyed.push(nodeId);
    const copies = Object.entries(paths)
      .filter(([name]) => names.includes(name))
      .map(([name, hash]) => ({
        copy: { name, empty: hash === '', foreignContainer: '' },
        digest: hash === null ? undefined : { hash, hasFiles: hash !== '' },
      }));
    return { copies };
  }

  #newId() {
    this.#ids += 1;
    return `id${String(this.#ids).padStart(5, '0')}`;
  }

  plan(services, more = {}) {
    const project = readProject(
      new JsonFields(requestOf(services, more)),
      ({ message }) => message,
    );
    return this.api.stacks.plan(this.caller, more.name ?? 'shop', project);
  }

  /** Submits a release, and runs no decider. */
  start(services, more = {}) {
    const project = readProject(
      new JsonFields(requestOf(services, more)),
      ({ message }) => message,
    );
    return this.api.stacks.deploy(this.caller, more.name ?? 'shop', project, more.options ?? {});
  }

  /** Submits a release and runs it to its end. */
  async deploy(services, more = {}) {
    return await this.finish(await this.start(services, more));
  }

  async rollBack(request = {}) {
    return await this.finish(await this.api.stacks.rollBack(this.caller, 'shop', request));
  }

  async finish({ Plan, Release }) {
    if (Release === undefined) return { Plan };
    for (this.run(); ; this.run(1000)) {
      const status = await this.status(Release, Plan.Stack);
      if (status.EndedAt !== undefined) return { Plan, ...status };
      if (this.nowMs > 3_600_000) throw new Error(`no verdict: ${JSON.stringify(status)}`);
    }
  }

  status(number, stack = 'shop') {
    return this.api.stacks.status(context, stack, number);
  }

  named(name) {
    return this.view.services().find(({ current }) => current.spec.name === `shop_${name}`);
  }

  /** The containers that run, as `web web:1`. */
  running() {
    const tasks = [...this.view.tasks()].filter(isUp);
    return tasks.map(labelOf).toSorted();
  }

  names(table) {
    return this.view
      .rows(Table[table])
      .map(({ spec }) => String(spec.name))
      .toSorted((a, b) => a.localeCompare(b));
  }

  /** Forgets all that the deciders hold in memory, and visits every key as a new leader does. */
  newLeader() {
    this.#term += 1;
    const startProbe = (node, request) => this.startProbe?.(node, request);
    const disturbances = new Disturbances(startProbe);
    const traffic = { figures: this.traffic, term: String(this.#term), startProbe, disturbances };
    this.#deciders = [
      ...standardDeciders(traffic, this.images),
      new ReleaseDecider({ calendar: systemCalendar }, traffic, this.images),
      new OneOffDecider(),
      ...this.moreDeciders,
    ];
    this.#events();
    this.#timers = this.#deciders.flatMap((decider) =>
      [...decider.allKeys(this.view)].flat().map((key) => ({ decider, key, atMs: 0 })),
    );
  }

  /** Wakes the deciders that follow the service's traffic. */
  noteTraffic(service) {
    for (const decider of this.#deciders)
      for (const key of decider.keysOfTraffic?.(service) ?? [])
        this.#timers.push({ decider, key, atMs: 0 });
  }

  /** Runs the deciders and the nodes for `durationMs`. */
  run(durationMs = 0) {
    this.#settle();
    for (let left = durationMs; left > 0; left -= 1000) {
      this.advance(1000);
      this.#settle();
    }
  }

  #events() {
    const events = [];
    for (let take = this.#watcher.take(); take.kind === 'events'; take = this.#watcher.take())
      events.push(...take.events);
    return events;
  }

  #settle() {
    for (let round = 0; round < 1000; round += 1) {
      const due = this.#timers.filter(({ atMs }) => atMs <= this.nowMs);
      this.#timers = this.#timers.filter(({ atMs }) => atMs > this.nowMs);
      this.#playCheckpoints();
      for (const stack of this.view.rows(Table.stacks)) this.#playReturns(stack);
      const events = this.#events();
      if (events.length + due.length === 0 && !this.#playNodes()) return;
      for (const decider of this.#deciders) {
        const woken = due.filter((timer) => timer.decider === decider).map(({ key }) => key);
        const keys = events.flatMap((event) => decider.keysOf(event, this.view));
        for (const key of new Set([...woken, ...keys])) this.#decide(decider, key);
      }
    }
    throw new Error('the deciders do not come to rest');
  }

  #decide(decider, key) {
    const { sets, more, wakeInMs } = this.ask(decider, key);
    this.apply(sets.map((set) => ({ ...set, actor: `controller:${decider.name}` })));
    const atMs = this.nowMs + (more ? 0 : (wakeInMs ?? Infinity));
    if (atMs < Infinity) this.#timers.push({ decider, key, atMs });
    if (!this.losesLeaders || decider.name !== 'release' || sets.length === 0) return;
    // The old leader's set may be proposed again, and must not take effect twice.
    if (sets.some((set) => this.try(set))) throw new Error(`applied twice: ${sets[0].reason}`);
    this.newLeader();
  }

  #reportStatus(task, status) {
    const ops = [putValue(task.id, { kind: 'taskStatus', value: newTaskStatus(status) })];
    this.fixture.change({ actor: `node:${task.nodeId}`, reason: 'status report', ops });
  }

  /** Reports a task's container, or its image, as its node would. Returns true if the container may be created. */
  identify(task, source = { imageVolumes: this.imageVolumes[labelOf(task).split(' ')[1]] }) {
    const assignment = assignmentOf(this.view, task);
    const found = foundIdentity(assignment, source);
    const change = identityChange(this.view, task, found);
    if (change !== undefined) this.fixture.change({ actor: `node:${task.nodeId}`, ...change });
    return isSettled(assignment, found);
  }

  #answerJob({ request }) {
    const obstacle = this.checkpointObstacle;
    if (obstacle === undefined) throw new ShoalError('notImplemented', 'unknown job');
    const result = { obstacle, ...this.jobResult?.(decodeBackupJob(request)) };
    const answers = [encodeBackupResult(newBackupResult(result))];
    const ignore = () => undefined;
    return {
      read: async () => answers.shift(),
      write: ignore,
      end: ignore,
      [Symbol.dispose]: ignore,
    };
  }

  /** Stores the outcome of each checkpoint that is due, as the leader's job would. */
  #playCheckpoints() {
    for (const stack of this.view.rows(Table.stacks)) {
      const release = takingRelease(stack);
      if (release === undefined || this.checkpointOutcome === undefined) continue;
      const { sourceStack } = release.checkpoint;
      const outcome = {
        ...(sourceStack && { volumes: checkpointScope(this.view, sourceStack).volumes }),
        id: release.id,
        createdAtMs: this.fixture.wallMs,
        release: lastGood(stack.releases)?.number ?? 0,
        ...this.checkpointOutcome,
      };
      this.fixture.change(checkpointDraft(stack, release, outcome));
    }
  }

  /** Ends the copy or the upgrade, and the restore around a database's one-way step, as the leader's jobs would. */
  #playReturns(stack) {
    const release = activeRelease(stack);
    const way = release?.returns.find(
      (one) => one.phase === ReturnPhase.returnCopying || isUpgrading(one),
    );
    if (way && !release.failure) {
      const ready = { ...way, copyId: release.id, phase: ReturnPhase.returnReady };
      const returns = release.returns.map((one) => (one === way ? ready : one));
      const swapped = withUpgrade({ ...release, returns }, way.serviceId, {
        swappedAtMs: this.fixture.wallMs,
      });
      this.fixture.change(checkpointDraft(stack, swapped, {}));
    }
    for (const row of release?.returns[0] ? volumesOfOperation(this.view, release.id) : []) {
      const done = { ...row.operation, state: VolumeOperationState.operationDone };
      this.fixture.change({ reason: 'volume restore done', ops: [putOperation(row.id, done)] });
    }
  }

  /** Returns whether a node has reported something. */
  #playNodes() {
    if (!this.playsNodes) return false;
    const { revision } = this.view;
    for (const task of [...this.view.tasks()].filter((one) => isPlaced(one) && !isTerminal(one))) {
      if (this.silentNodes.includes(task.nodeId)) continue;
      if (task.desiredState > TaskState.running)
        this.#reportStatus(task, { state: TaskState.shutdown, appliedAtMs: this.fixture.wallMs });
      if (task.desiredState !== TaskState.running) continue;
      const { suspended = false, suspensionCause } = inPlaceOf(this.view, task) ?? {};
      if (suspended && isUp(task)) {
        const restart = newTaskRestart({ phase: RestartPhase.restartWaiting, isSuspended: true });
        const error = suspensionCause || suspendedError;
        this.#reportStatus(task, { state: TaskState.running, error, errorCode: 'reboot', restart });
      }
      if (suspended) continue;
      if (task.reportedState >= TaskState.starting && !isStoppedForReboot(task)) continue;
      if (!this.identify(task)) continue;
      this.started.push(labelOf(task));
      const isJob = this.view.service(task.serviceId)?.job !== undefined;
      const outcomes = {
        crash: { state: TaskState.failed, exitCode: 1, error: 'task: non-zero exit (1)' },
        exit: { state: TaskState.complete },
        hang: { state: TaskState.starting },
      };
      const fallback = { state: isJob ? TaskState.complete : TaskState.running };
      const isBad = this.crashes(task.revision.spec.task.container.image);
      this.#reportStatus(task, outcomes[isBad ? 'crash' : labelOf(task).split(':')[1]] ?? fallback);
      this.onReport();
    }
    return this.view.revision !== revision;
  }
}

function isUp(task) {
  return task.reportedState === TaskState.running && !isStoppedForReboot(task);
}

function labelOf({ revision: { spec } }) {
  return `${spec.name.replace('shop_', '')} ${spec.task.container.image.replace(/@.*/, '')}`;
}
