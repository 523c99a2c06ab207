import { asId } from '../../../common/pure/ids.ts';
import { operationErrorCode } from '../../../common/pure/cluster/older-texts.ts';
import { removeServiceChange } from '../../../manager/controlapi/services/service.ts';
import { standardDeciders } from '../../../manager/deciders.ts';
import { failOperation, putOperation, setHome } from '../../../manager/volumes/rules/changes.ts';
import { copyOn } from '../../../manager/volumes/rules/copies.ts';
import { usesOfTask } from '../../../manager/volumes/rules/mounts.ts';
import { volumeRow } from '../../../manager/volumes/rules/users.ts';
import { shownError } from '../../../manager/orchestrator/slot/hold-reason.ts';
import { explainService } from '../../../manager/reports/explain/explain-service.ts';
import { volumeProblems } from '../../../manager/reports/problems/volume-problems.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { isLive, isPlaced, isTerminal } from '../../../manager/store/task-state.ts';
import {
  newCluster,
  newClusterLifecycle,
  newVolumeCopy,
  newVolumeInventory,
  NodeState,
  TaskState,
  VolumeOperationState,
} from '../../../proto/gen/objects.ts';
import {
  MountType,
  newClusterSpec,
  newContainerSpec,
  newMount,
  newPlacement,
  newServiceSpec,
  newTaskSpec,
} from '../../../proto/gen/specs.ts';
import { admit } from './admission.ts';
import { DeciderRig } from '../deciders/decider-rig.ts';

/** Builds a spec. A mount is `NAME`, `NAME:ro` or `/HOST/PATH`. */
export function volumeSpec(name, options = {}) {
  const {
    mounts = ['data'],
    replicas = 1,
    labels = {},
    image = 'db:1',
    constraints = [],
  } = options;
  const toMount = (text, at) => {
    const [source, mode] = text.split(':');
    const type = source.startsWith('/') ? MountType.bind : MountType.volume;
    return newMount({ type, source, target: `/m${at}`, readOnly: mode === 'ro' });
  };
  return newServiceSpec({
    name,
    labels: new Map(Object.entries(labels)),
    mode: { mode: { kind: 'replicated', value: { replicas } } },
    task: newTaskSpec({
      container: newContainerSpec({ image, mounts: mounts.map(toMount) }),
      placement: newPlacement({ constraints }),
      ...options.task,
    }),
    ...options.spec,
  });
}

/**
 * Three nodes with all deciders. A decider runs only for the keys that store events or its own
 * timers give it, so a missing wake-up fails a test. Ready nodes start and stop their tasks at once.
 */
export class HomesRig extends DeciderRig {
  /** Nodes that start tasks but do not report that one has stopped. */
  slowToStop = new Set();
  /** Nodes that reject every task, as if they could not pull its image. */
  rejecting = new Set();
  /** Nodes that count as ready, and do nothing. */
  silent = new Set();
  readonly #deciders = standardDeciders();
  readonly #watcher = this.fixture.store.watch(undefined, () => undefined);
  #timers = [];
  #count = 0;

  constructor(level = newestLevel) {
    super();
    const lifecycle = newClusterLifecycle({ level });
    const value = newCluster({
      id: 'c1',
      spec: newClusterSpec({ taskHistoryRetentionLimit: 5 }),
      lifecycle,
    });
    this.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
    for (const id of ['n1', 'n2', 'n3'])
      this.node(id, { description: { volumes: newVolumeInventory() } });
  }

  create(name, options) {
    this.#count += 1;
    const id = asId(`${name}${this.#count}`);
    this.fixture.change(admit(this.view, { kind: 'create', id, spec: volumeSpec(name, options) }));
    this.run();
  }

  /** Stores a service as an older release did, without volume settings. */
  createOld(name, options) {
    this.service(name, volumeSpec(name, options));
    this.run();
  }

  /** Updates a service through the control API's checks, and returns the warnings. */
  change(name, options) {
    const { id, current } = this.serviceNamed(name);
    const update = {
      kind: 'update',
      ref: id,
      version: current.version,
      spec: volumeSpec(name, options),
    };
    const change = admit(this.view, update);
    this.fixture.change(change);
    this.run();
    return change.result;
  }

  /** Changes a service before its first write to `data`, when Shoal still accepts further replicas. */
  changeWhileEmpty(name, options) {
    const { nodeId } = this.volume()?.home ?? {};
    const copy = nodeId && copyOn(this.view.node(nodeId), 'data');
    if (copy) this.copy(nodeId, 'data', { ...copy, empty: true });
    const warnings = this.change(name, options);
    if (copy) this.copy(nodeId, 'data', copy);
    this.run();
    return warnings;
  }

  rollBack(name) {
    const { id, current } = this.serviceNamed(name);
    this.fixture.change(admit(this.view, { kind: 'rollback', ref: id, version: current.version }));
    this.run();
  }

  remove(name) {
    this.fixture.change(removeServiceChange(this.view, name));
    this.run();
  }

  serviceNamed(name) {
    return this.view.services().find(({ current }) => current.spec.name === name);
  }

  /** Sets what a node reports of one volume; undefined removes the copy. */
  copy(nodeId, name, fields) {
    const { copies } = this.view.node(nodeId).status.description.volumes;
    const others = copies.filter((copy) => copy.name !== name);
    const own = fields === undefined ? [] : [newVolumeCopy({ name, ...fields })];
    this.nodeDescription(nodeId, { volumes: newVolumeInventory({ copies: [...others, ...own] }) });
  }

  volume(name = 'data') {
    return volumeRow(this.view, name);
  }

  /** The service's containers that run, as `SLOT@NODE`. */
  running(name) {
    return this.tasks(this.serviceNamed(name).id)
      .filter((task) => task.reportedState === TaskState.running)
      .map(({ slot, nodeId }) => `${slot}@${nodeId}`);
  }

  /** The newest task of the service that should run. */
  live(name) {
    return this.tasks(this.serviceNamed(name).id).findLast(isLive);
  }

  error(name) {
    return shownError(this.live(name), this.view);
  }

  explain(name) {
    return explainService(this.view, this.serviceNamed(name), this.fixture.wallMs);
  }

  problems() {
    return volumeProblems(this.view, this.fixture.wallMs);
  }

  /** The keeper's steps of a volume's operation. */
  stopForOperation(name = 'data') {
    const state = VolumeOperationState.operationStopping;
    const stoppedAtMs = this.fixture.wallMs;
    this.#commit([putOperation(name, { ...this.volume(name).operation, state, stoppedAtMs })]);
  }

  finishOperation(name = 'data') {
    const operation = { ...this.volume(name).operation, state: VolumeOperationState.operationDone };
    const node = this.view.node(operation.toNodeId);
    this.#commit([putOperation(name, operation), setHome(this.view, name, node, 1)]);
  }

  failOperation(error, name = 'data') {
    this.#commit(
      failOperation(
        this.volume(name),
        { code: operationErrorCode(error), error },
        this.fixture.wallMs,
      ),
    );
  }

  adopt(name, nodeId) {
    this.#commit([setHome(this.view, name, this.view.node(nodeId), 1)]);
  }

  /** Runs the deciders and the nodes for `durationMs`. */
  run(durationMs = 0) {
    this.#settle();
    for (let left = durationMs; left > 0; left -= 1000) {
      this.advance(1000);
      this.#settle();
    }
  }

  #commit(ops) {
    this.fixture.change({ ops });
    this.run();
  }

  #settle() {
    for (let round = 0; round < 200; round += 1) {
      const due = this.#timers.filter(({ atMs }) => atMs <= this.nowMs);
      this.#timers = this.#timers.filter((timer) => !due.includes(timer));
      const events = [];
      for (let take = this.#watcher.take(); take.kind === 'events'; take = this.#watcher.take())
        events.push(...take.events);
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
    this.apply(sets);
    const atMs = this.nowMs + (more ? 0 : (wakeInMs ?? Infinity));
    if (atMs < Infinity) this.#timers.push({ decider, key, atMs });
  }

  /** Returns whether a node has reported something. */
  #playNodes() {
    const { revision } = this.view;
    for (const task of [...this.view.tasks()].filter((one) => isPlaced(one) && !isTerminal(one))) {
      const { nodeId, desiredState, reportedState } = task;
      if (this.silent.has(nodeId)) continue;
      if (this.view.node(nodeId)?.status.state !== NodeState.nodeReady) continue;
      if (desiredState > TaskState.running && !this.slowToStop.has(nodeId))
        this.report(task, TaskState.shutdown);
      if (desiredState !== TaskState.running || reportedState === TaskState.running) continue;
      this.report(task, this.rejecting.has(nodeId) ? TaskState.rejected : TaskState.running);
      if (this.rejecting.has(nodeId)) continue;
      for (const { name, isReadOnly } of usesOfTask(this.view, task))
        if (!name.startsWith('/') && copyOn(this.view.node(nodeId), name) === undefined)
          this.copy(nodeId, name, { empty: isReadOnly });
    }
    return this.view.revision !== revision;
  }
}
