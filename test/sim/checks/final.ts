import { asId } from '../../../common/pure/ids.ts';
import { parseCidr, subnetSize } from '../../../common/pure/net/ipv4.ts';
import { serviceNamed } from '../../../manager/controlapi/services/service.ts';
import { isRebalancing } from '../../../manager/orchestrator/rebalance/movable.ts';
import { isInProgress } from '../../../manager/orchestrator/slot/update-state.ts';
import { isPaused } from '../../../manager/orchestrator/update/update-status.ts';
import { nodeMatcher } from '../../../manager/specs/nodes/constraint.ts';
import { replicasOf } from '../../../manager/store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { isPlaced, isTerminal, taskError } from '../../../manager/store/task-state.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { NodeState, Table, TaskState, UpdateState } from '../../../proto/gen/objects.ts';
import {
  NodeAvailability,
  NodeRole,
  RestartCondition,
  UpdateFailureAction,
  UpdateOrder,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import { taskIdOf } from '../machines/container-hosts.ts';
import { badImages } from '../machines/images.ts';
import { isPlain } from '../clients/plain-containers.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { stoppedPlainNames } from '../clients/plain-containers.ts';
import type { World } from '../world.ts';
import { lacksAddresses } from './allocation-state.ts';
import { unsettledFiles } from './final-files.ts';
import { unsettledNetworks } from './final-networks.ts';
import { unsettledVolumes } from './final-volumes.ts';
import { heldAddresses } from './holders.ts';
import { dependencyOf, mustUpdateWait } from './dependency-state.ts';
import { needlessWait } from './order-rules.ts';
import { resourceIds } from './resource-rules.ts';
import { clusterName } from '../machines/bootstrap.ts';

/**
 * The number of store revisions by which a manager may lag while crash-looping tasks cause constant
 * writes.
 */
const lagMax = 50;

/**
 * Lists everything that has not converged after the faults are healed. Empty once the cluster has
 * converged.
 */
export function findUnsettled(world: World): readonly string[] {
  const { manager } = world;
  if (manager === undefined) {
    return ['L1: the manager does not serve'];
  }
  const { view } = manager;
  const problems = [
    ...unsettledGroup(world, view),
    ...(view.cluster()?.spec.clusterName === clusterName
      ? []
      : ['L1: the cluster has lost its name']),
    ...unsettledNodes(world, view),
    ...view.services().flatMap((service) => (service.job ? [] : unsettledService(view, service))),
    ...leftTasks(view),
    ...unsettledContainers(world, view),
    ...leftAddresses(view),
    ...unsettledVolumes(world, view),
  ];
  if (problems.length > 0) return problems;
  const changing = changingNetworks(view);
  const stopped = world.nodes.flatMap(stoppedPlainNames);
  return [
    ...unexplainedWait(world, view),
    ...world.nodes.flatMap((node) => [
      ...unsettledFiles(node, view),
      ...unsettledAttachments(node, view),
      ...unsettledNetworks(node, view, changing, { stopped, names: world.serviceNames }),
    ]),
  ];
}

/**
 * Checks invariant L1: all managers serve, agree on the leader and have the same state, and the
 * Raft members match the desired managers.
 */
function unsettledGroup(world: World, view: StoreView): string[] {
  const rows = view.nodes().filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
  const changing = view.nodes().filter(({ spec, lifecycle }) => spec.role !== lifecycle.role);
  const problems = changing.map(({ id }) => `L1: the role of ${id} is not what it is to be`);
  const ids = rows.map(({ lifecycle }) => lifecycle.raftId);
  const leader = world.leader?.daemon?.identity?.raftId;
  const { voters = [], learners = [] } = world.leader?.daemon?.consensus?.confState ?? {};
  const areMembers = voters.length === ids.length && ids.every((id) => voters.includes(id));
  if (!areMembers || learners.length > 0) {
    problems.push(`L1: members are ${voters.join()} and ${learners.join()}, not ${ids.join()}`);
  }
  // Crash-looping tasks keep changes in flight, so managers may then lag a little.
  const most = view.services().some((service) => hasBadTask(view, service)) ? lagMax : 0;
  for (const row of rows) {
    const node = world.nodes.find(({ nodeId }) => nodeId === row.id);
    const daemon = node?.daemon;
    if (daemon?.isServing !== true)
      problems.push(`L1: the manager of ${node?.name} does not serve`);
    else if (daemon.consensus?.leadership.leader !== leader)
      problems.push(`L1: ${node?.name} knows another leader`);
    else if (view.revision - (daemon.manager?.view.revision ?? 0) > most)
      problems.push(`L1: ${node?.name} lags`);
  }
  return problems;
}

function unsettledNodes(world: World, view: StoreView): string[] {
  const ids = new Set(world.nodes.map(({ nodeId }) => nodeId));
  const left = view.nodes().filter(({ id }) => !ids.has(id));
  if (left.length > 0) return left.map(({ id }) => `L5: node ${id} is no machine's`);
  return world.nodes.flatMap((node) => {
    const row = view.node(node.nodeId);
    const state = row?.status.state;
    if (state !== NodeState.nodeReady) return [`L4: ${node.name} is ${state}`];
    if (node.daemon?.agent?.hasSession !== true) return [`L4: ${node.name} has no session`];
    return [];
  });
}

/**
 * Checks invariants L2 and L3: the service has its desired tasks or reports why not, and its update
 * has ended.
 */
function unsettledService(view: StoreView, service: ServiceRow): string[] {
  const tasks = view.tasksOfService(service.id);
  return [
    ...unsettledSlots(view, service),
    ...unsettledUpdate(view, service),
    ...needlessWait(view, service),
    ...(isRebalancing(service) ? [`L3: ${service.current.spec.name} is being rebalanced`] : []),
    ...(hasBadTask(view, service)
      ? unexplained(view, service)
      : tasks.filter(isWanted).flatMap((task) => unsettledTask(service, task, view))),
  ];
}

function unsettledSlots(view: StoreView, service: ServiceRow): string[] {
  const { name, mode } = service.current.spec;
  const slots = Map.groupBy(view.tasksOfService(service.id), (task) =>
    task.slot === 0 ? `on ${task.nodeId}` : String(task.slot),
  );
  const held = [...slots].filter(([, tasks]) => isHeld(tasks));
  // A start-first update keeps the old task while the new one cannot run.
  const isBlocked = isUpdateBlocked(view, service);
  const twice = held.find(([, tasks]) => tasks.filter(isWanted).length > 1 && !isBlocked);
  if (twice !== undefined) return [`L2: slot ${twice[0]} of ${name} has several tasks`];
  const over = held.filter(([, tasks]) => !tasks.some(isWanted));
  const early = over.find(([, tasks]) => !mayEnd(tasks) && !isLeftOver(service, tasks));
  if (early !== undefined && mode?.mode?.kind === 'replicated') {
    return [`L2: slot ${early[0]} of ${name} ended though its policy asks for another task`];
  }
  if (mode?.mode?.kind === 'global') return unsettledNodesOf(view, service, slots);
  const replicas = replicasOf(service) ?? 0;
  if (held.length === replicas) return [];
  return [`L2: ${name} has ${held.length} of ${replicas} slots`];
}

/**
 * Checks that a global service has a task on every eligible node, unless that task ended
 * permanently, and none on other nodes.
 */
function unsettledNodesOf(
  view: StoreView,
  service: ServiceRow,
  slots: ReadonlyMap<string, readonly TaskRow[]>,
): string[] {
  const { name, task: spec } = service.current.spec;
  const isNowhere = (spec?.placement?.constraints ?? []).length > 0;
  return view.nodes().flatMap((node) => {
    const tasks = slots.get(`on ${node.id}`) ?? [];
    const wanted = tasks.filter(isWanted).length;
    const isDrained = node.spec.availability === NodeAvailability.drain;
    if (isDrained || isNowhere) {
      return wanted === 0 ? [] : [`T6: ${name} is wanted on ${node.id}, which may not run it`];
    }
    const isExpected = node.spec.availability === NodeAvailability.active;
    const isOver = isHeld(tasks) && mayEnd(tasks);
    return wanted === 0 && isExpected && !isOver ? [`L2: ${name} lacks a task on ${node.id}`] : [];
  });
}

function isWanted(task: TaskRow): boolean {
  return task.desiredState <= TaskState.running;
}

/**
 * True if a slot counts as a replica: it has a desired task, or its last task has ended
 * permanently.
 */
function isHeld(tasks: readonly TaskRow[]): boolean {
  return tasks.some(isWanted) || newestOf(tasks)?.desiredState === TaskState.shutdown;
}

function newestOf(tasks: readonly TaskRow[]): TaskRow | undefined {
  return tasks.toSorted((left, right) => left.createdAtMs - right.createdAtMs).at(-1);
}

/**
 * True if a paused update shut down a slot's newest task. The slot's other task may have ended
 * permanently and been deleted.
 */
function isLeftOver({ lifecycle }: ServiceRow, tasks: readonly TaskRow[]): boolean {
  return isPaused(lifecycle) && newestOf(tasks)?.byUpdate === true;
}

/** True if the restart policy of the last task allows the slot to stay empty. */
function mayEnd(tasks: readonly TaskRow[]): boolean {
  const newest = newestOf(tasks);
  const policy = newest?.revision.spec.task?.restart;
  const isDone = newest?.reportedState === TaskState.complete;
  return (
    policy?.condition === RestartCondition.restartNone ||
    (policy?.condition === RestartCondition.restartOnFailure && isDone) ||
    (policy?.maxAttempts ?? 0) > 0
  );
}

/**
 * True if a service's update cannot progress: a new task cannot be placed, or new tasks keep
 * failing within the tolerated ratio. The old tasks keep running meanwhile.
 */
function isUpdateBlocked(view: StoreView, service: ServiceRow): boolean {
  const { current, lifecycle } = service;
  if (!isInProgress(lifecycle)) return false;
  // An update that has to wait for a dependency must also name it to the user.
  if (
    mustUpdateWait(view, service) &&
    lifecycle?.message.includes(` ${dependencyOf(current.spec)} `) === true
  )
    return true;
  if (lifecycle?.message.includes('address') === true && lacksAddresses(view, service)) return true;
  const { update, rollback } = current.spec;
  const config = lifecycle?.updateState === UpdateState.updating ? update : rollback;
  // An update tolerates endless failures only with the `continue` action or a maximum failure ratio
  // of 1.
  const isBorne =
    config?.failureAction === UpdateFailureAction.updateContinue ||
    (config?.maxFailureRatio ?? 0) >= 1;
  const isFailing = isBorne && config?.order === UpdateOrder.startFirst && isBad(current.spec);
  const isWaiting = (task: TaskRow): boolean => isWanted(task) && taskError(task, view) !== '';
  return isFailing || view.tasksOfService(service.id).some(isWaiting);
}

/** Checks invariant L3: an update ends, or waits for a task that reports why it is pending. */
function unsettledUpdate(view: StoreView, service: ServiceRow): string[] {
  if (!isInProgress(service.lifecycle)) return [];
  return isUpdateBlocked(view, service)
    ? []
    : [`L3: ${service.current.spec.name}: ${service.lifecycle?.message}`];
}

/** True if tasks of the service crash-loop: those of its spec, or those left by a paused update. */
export function hasBadTask(view: StoreView | undefined, service: ServiceRow): boolean {
  const tasks = view?.tasksOfService(service.id) ?? [];
  const cannotStart = (task: TaskRow): boolean =>
    view !== undefined && task.reportedState !== TaskState.running && lacksResource(view, task);
  return (
    isBad(service.current.spec) ||
    tasks.some((task) => isWanted(task) && (isBadTask(task) || cannotStart(task)))
  );
}

function isBad(spec: ServiceSpec): boolean {
  return badImages.includes(spec.task?.container?.image ?? '');
}

function isBadTask(task: TaskRow): boolean {
  return isBad(task.revision.spec);
}

/** Failing tasks must have an error message, on the current task or on an earlier one. */
function unexplained(view: StoreView, service: ServiceRow): string[] {
  const tasks = view.tasksOfService(service.id);
  const wanted = tasks.filter(isWanted);
  const hasReason = tasks.some(
    (task) => taskError(task, view) !== '' || task.exitCode !== 0 || isTerminal(task),
  );
  const isNew = wanted.every((task) => !isTerminal(task));
  return wanted.length === 0 || hasReason || isNew
    ? []
    : [`L2: ${service.current.spec.name} fails and does not say why`];
}

function unsettledTask(service: ServiceRow, task: TaskRow, view: StoreView): string[] {
  const { name, task: spec } = service.current.spec;
  if (task.networkError !== '') return [];
  const matches = nodeMatcher(task.revision.spec.task?.placement?.constraints ?? []);
  const node = view.node(task.nodeId);
  if (node !== undefined && !matches(node) && isPlaced(task) && spec === task.revision.spec.task) {
    return [`T8: task ${task.id} of ${name} is on a node that it excludes`];
  }
  if (!isPlaced(task)) {
    return taskError(task, view) === '' ? [`L2: ${name} does not say why it is pending`] : [];
  }
  if (task.desiredState !== TaskState.running || task.reportedState !== TaskState.running) {
    return [`L2: ${name}.${task.slot} is ${task.reportedState} (${taskError(task, view)})`];
  }
  const mayRun = node?.spec.availability !== NodeAvailability.drain;
  return mayRun ? [] : [`T6: ${name}.${task.slot} runs on a drained node`];
}

/**
 * Lists tasks that should have been deleted: those of removed services and those marked for
 * removal.
 */
function leftTasks(view: StoreView): string[] {
  return [...view.tasks()].flatMap((task) => {
    const service = view.service(task.serviceId);
    if (service !== undefined && hasBadTask(view, service)) return [];
    if (service === undefined) return [`L5: task ${task.id} has no service`];
    if (task.desiredState === TaskState.remove) return [`L5: task ${task.id} is to be removed`];
    // An unassigned task has nothing to stop; its row is deleted with the slot's history.
    if (task.desiredState > TaskState.running && isPlaced(task) && !isTerminal(task)) {
      return [`L2: task ${task.id} does not stop`];
    }
    return [];
  });
}

/**
 * Checks invariants T4 and T5: each running task has exactly one running container, and every task
 * container belongs to a task in the store.
 */
function unsettledContainers(world: World, view: StoreView): string[] {
  return world.nodes.flatMap((node) => {
    const tasks = new Map(view.tasksOfNode(node.nodeId).map((task) => [String(task.id), task]));
    const running = new Set<string>();
    const problems: string[] = [];
    for (const container of node.engine.containers()) {
      if (isPlain(container)) continue;
      const taskId = taskIdOf(container);
      const task = tasks.get(taskId);
      const isRunning = container.status === 'running';
      const isSecond = isRunning && running.has(taskId);
      if (isRunning) running.add(taskId);
      const service = serviceNamed(view, container.name.split('.')[0] ?? '');
      if (service !== undefined && hasBadTask(view, service)) continue;
      const what = `container ${container.name} on ${node.name}`;
      if (task === undefined) problems.push(`T5: ${what} has no task`);
      if (isSecond) problems.push(`T4: ${what} is the second of its task`);
      if (isRunning && task !== undefined && isTerminal(task)) {
        problems.push(`T4: ${what} runs though its task has ended`);
      }
    }
    for (const task of tasks.values()) {
      const service = view.service(task.serviceId);
      // A crash-looping new task may run briefly, which makes the update shut down the old one.
      const isGivenUp = !isWanted(task) && service !== undefined && hasBadTask(view, service);
      if (isBadTask(task) || isGivenUp) continue;
      if (task.reportedState === TaskState.running && !running.has(task.id)) {
        problems.push(`T4: task ${task.id} is said to run on ${node.name} and does not`);
      }
    }
    return problems;
  });
}

/** Checks invariant L5: every claimed address belongs to an existing object. */
function leftAddresses(view: StoreView): string[] {
  if (view.services().some((service) => hasBadTask(view, service))) return [];
  const held = heldAddresses(view);
  return view.networks().flatMap((network) => {
    const count = held.filter(({ networkId }) => networkId === network.id).length;
    const taken = view.claimCount(`address/${network.id}`);
    if (taken === count) return [];
    return [`L5: ${taken} addresses of ${network.spec.name} are taken, ${count} are used`];
  });
}

/** The ids of the networks that services with crash-looping tasks use. */
function changingNetworks(view: StoreView): Set<string> {
  const services = view.services().filter((service) => hasBadTask(view, service));
  const tasks = services.flatMap(({ id }) => view.tasksOfService(id));
  const named = tasks.flatMap(({ revision }) => resourceIds(revision.spec));
  const ingress = view.networks().filter(({ spec }) => spec.ingress && services.length > 0);
  return new Set([...named, ...ingress.map(({ id }) => id)]);
}

/**
 * Checks that a task waits for an IP address only while one of its own or its service's networks is
 * full.
 */
function unexplainedWait(world: World, view: StoreView): string[] {
  const isFull = (id: string): boolean => {
    const subnet = parseCidr(view.network(asId(id))?.allocation?.subnet ?? '');
    return subnet !== undefined && view.claimCount(`address/${id}`) >= subnetSize(subnet) - 3;
  };
  return [...view.tasks()].flatMap((task) => {
    if (task.networkError === '' || !isWanted(task) || lacksResource(view, task)) return [];
    const named = [task.revision, view.service(task.serviceId)?.current ?? task.revision];
    if (task.revision.spec.task?.networks.length === 0) return [];
    if (!named.flatMap(({ spec }) => resourceIds(spec)).some(isFull))
      return [`L2: task ${task.id} waits though no network is full: ${task.networkError}`];
    world.seen.add('a task waited for an address of a full network');
    return [];
  });
}

/**
 * True if a task's secret, config or network was removed, so that it cannot start again. A paused
 * update leaves such tasks of the old spec.
 */
function lacksResource(view: StoreView, { revision }: TaskRow): boolean {
  const tables = [Table.secrets, Table.configs, Table.networks];
  return resourceIds(revision.spec).some((id) => tables.every((table) => !view.row(table, id)));
}

/** Checks that the network attachments stored for a node match the node's standalone containers. */
function unsettledAttachments(node: SimNode, view: StoreView): string[] {
  const rows = view.attachments().filter(({ spec }) => spec.nodeId === node.nodeId);
  const containers = node.engine.containers().filter(isPlain);
  const isOn = ({ endpoints }: Readonly<FakeContainer>): boolean =>
    Object.keys(endpoints).length > 0;
  return [
    ...rows
      .filter(({ spec }) => !containers.some(({ id }) => id === spec.containerId))
      .map(({ id }) => `L5: attachment ${id} has no container`),
    ...containers
      .filter((one) => isOn(one) && !rows.some(({ spec }) => spec.containerId === one.id))
      .map(({ name }) => `N1: ${name} on ${node.name} runs without an attachment`),
  ];
}
