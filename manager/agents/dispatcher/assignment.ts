import { composeNames } from '../../../common/pure/docker/share-targets.ts';
import { previewLabel } from '../../../common/pure/stacks/previews.ts';
import {
  newAssignment,
  newNodeNetwork,
  type Assignment,
  type NodeNetwork,
} from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import {
  PublishMode,
  type LogDriver,
  type TaskSpec,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { ComposeLabel, rotateLogsLabel } from '../../../common/pure/labels/labels.ts';
import { isOverlay, isPredefinedNetwork } from '../../../common/pure/net/network-kinds.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { nodeLocalNetworks } from '../../allocator/attachments.ts';
import { networkWithId } from '../../allocator/predefined-networks.ts';
import { hasBehaviour } from '../../specs/services/behaviours.ts';
import { shownSlot } from '../../specs/services/job.ts';
import type { NetworkRow, TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { withLogin } from './task-login.ts';
import { withSharing } from './sharing.ts';
import { withIdentity } from './slot-identity.ts';
import { inPlaceOf } from './in-place.ts';
import { requestDrainOf } from './request-drain.ts';
import { isDeployed } from '../../stacks/rules/deployed.ts';
import { fileDeployOf } from '../../stacks/files/rules/file-conflicts.ts';
import { readinessChecksOf } from './readiness.ts';
import { volumesToSeed, assignedVolumes } from '../../volumes/rules/assigned.ts';
import { withPin } from '../../images/rules/image-pin.ts';
import { keepsImage } from '../../lifecycle/image-holders.ts';
import { startOrderOf } from './start-order.ts';
import { logKeepingOf } from '../../logs/rules/log-keeping.ts';

/**
 * Builds a task's assignment: only what the agent needs to run it, including registry credentials.
 */
export function assignmentOf(view: StoreView, task: TaskRow): Assignment {
  const { spec, serviceId } = task.revision;
  const ports = (spec.endpoint?.ports ?? []).filter(
    (port) => port.publishMode === PublishMode.host,
  );
  const rotation = view.cluster()?.spec.labels.get(rotateLogsLabel);
  const assignment = newAssignment({
    taskId: task.id,
    serviceId,
    serviceName: spec.name,
    slot: shownSlot(task),
    desiredState: task.desiredState,
    spec:
      spec.task &&
      withLogDriver(
        withLogin(view, task, withComposeLabels(view, spec, withPin(view, spec, spec.task))),
        view.cluster()?.spec.taskLogDriver,
      ),
    serviceLabels: spec.labels,
    addresses: task.addresses,
    genericResources: task.genericResources,
    networks: networksOf(view, task),
    hostPorts: ports.filter(({ addresses }) => addresses.length === 0),
    addressedHostPorts: ports.filter(({ addresses }) => addresses.length > 0),
    reportsImageVolumes: isDeployed(view, spec),
    rotatesLogs: rotation === 'all' || (isDeployed(view, spec) && rotation !== 'none'),
    keepsLogs: logKeepingOf(view, task),
    waitsForHealth: hasBehaviour(spec, ComposeLabel.healthStartup),
    closesStdin: spec.oneOff?.isAttached === true,
    keepsImage: keepsImage(view, task),
    checksEarly: spec.scaling?.min === 0,
    readiness: readinessChecksOf(view, task),
    requestDrain: requestDrainOf(view, task),
    inPlace: inPlaceOf(view, task),
    startOrder: startOrderOf(view, task),
    specVersion: task.revision.version,
    volumes: isLive(task) ? assignedVolumes(view, task) : [],
    operatorVolumes: spec.operatorVolumes,
    barredProxies: spec.barredProxies,
    volumesToSeed: volumesToSeed(view, task),
    ...fileDeployOf(view, spec),
  });
  return withPreviewLabel(view, withSharing(view, task, withIdentity(view, task, assignment)));
}

/** Applies the cluster's default log driver to a task spec that sets none. */
function withLogDriver(spec: TaskSpec, byDefault: LogDriver | undefined): TaskSpec {
  if (spec.logDriver !== undefined || byDefault === undefined) return spec;
  return { ...spec, logDriver: byDefault };
}

/** The overlay networks of the task's addresses, then its node-local networks. A network that was removed while the task stops is left out. */
function networksOf(view: StoreView, task: TaskRow): NodeNetwork[] {
  const overlays = task.addresses.flatMap(({ networkId }) => networkWithId(view, networkId) ?? []);
  const locals = nodeLocalNetworks(view, task.revision.spec);
  return [...overlays.filter(({ allocation }) => allocation !== undefined), ...locals].map(
    nodeNetworkOf,
  );
}

/** Converts a network row to the form that is sent to agents. */
export function nodeNetworkOf({ id, spec, allocation }: NetworkRow): NodeNetwork {
  return newNodeNetwork({
    id,
    name: spec.name,
    subnet: allocation?.subnet ?? spec.subnet,
    gateway: allocation?.gateway ?? spec.gateway,
    ipRange: spec.ipRange,
    vni: allocation?.vni ?? 0,
    guarded: allocation?.guarded ?? false,
    hasChosenSubnet: spec.subnet !== '',
    ingress: spec.ingress,
    internal: spec.internal,
    attachable: spec.attachable,
    localDriver: isOverlay(spec) ? '' : spec.driver,
    driverOptions: spec.driverOptions,
    labels: spec.labels,
    predefined: isPredefinedNetwork(id),
  });
}

/**
 * True if a task change must be sent to the task's node. Status changes are not: the node reported
 * them. An exit is the exception, for `inPlaceOf`.
 */
export function concernsNode(before: TaskRow, after: TaskRow): boolean {
  return (
    before.desiredState !== after.desiredState ||
    before.nodeId !== after.nodeId ||
    isPlaced(before) !== isPlaced(after) ||
    before.restart?.exits !== after.restart?.exits ||
    before.addresses !== after.addresses ||
    before.revision !== after.revision
  );
}

/**
 * Adds the labels from which programs such as Traefik derive names. They are in no stored spec, so they replace no task.
 * Never add `com.docker.compose.config-hash` or `.oneoff`: Compose finds its own containers by them.
 */
function withComposeLabels(view: StoreView, spec: ServiceSpec, task: TaskSpec): TaskSpec {
  const names = isDeployed(view, spec) ? composeNames(spec) : undefined;
  if (names === undefined || task.container === undefined) return task;
  const labels = new Map([
    ['com.docker.compose.project', names.project],
    ['com.docker.compose.service', names.service],
    ...task.container.labels,
  ]);
  return { ...task, container: { ...task.container, labels } };
}

/** Makes the node label the volumes that it creates for a preview's task. An external volume lacks the stack's label, and gets none. */
function withPreviewLabel(view: StoreView, assignment: Assignment): Assignment {
  const { spec, serviceLabels } = assignment;
  const stack = serviceLabels.get(stackNamespaceLabel);
  const preview = stack === undefined ? undefined : view.row(Table.stacks, stack)?.releases.preview;
  if (preview?.removingSinceMs !== 0 || spec?.container === undefined) return assignment;
  const mounts = spec.container.mounts.map((mount) =>
    mount.volumeLabels.get(stackNamespaceLabel) === stack
      ? { ...mount, volumeLabels: new Map(mount.volumeLabels).set(previewLabel, preview.id) }
      : mount,
  );
  return { ...assignment, spec: { ...spec, container: { ...spec.container, mounts } } };
}
