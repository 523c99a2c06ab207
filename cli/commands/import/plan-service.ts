// Whether one service can move, and to which nodes.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { VolumeLabel } from '../../../common/pure/labels/labels.ts';
import type { Service, Task } from '../../../proto/http/docker-objects.ts';
import type { Port } from '../../../proto/http/docker-specs.ts';
import { parseUntrustedJson } from '../../../common/pure/text/json.ts';
import { refuseUnsupportedService } from '../../../proto/http/unsupported.ts';
import { hostnameOf, isRunning, mayRun } from './cluster.ts';
import { joined, type Findings } from './findings.ts';
import { pathMounts, usesOf, volumeMounts } from './plan-volumes.ts';
import type { MovedService } from './record.ts';
import { constrainedId, translated, withAssignedPorts } from './specs.ts';
import { placeOf, type Survey } from './survey.ts';

interface Subject {
  readonly seen: Survey;
  readonly service: Service;
  readonly moved: MovedService;
  /** The running tasks, by slot. */
  readonly tasks: readonly Task[];
  readonly warn: (text: string) => void;
  readonly refuse: (text: string) => void;
}

export function planService(seen: Survey, service: Service, findings: Findings): MovedService {
  const spec = withAssignedPorts(service);
  const tasks = runningTasks(seen.swarm.tasks, service.ID);
  const places = tasks.flatMap(({ NodeID }) => placeOf(seen, NodeID) ?? []);
  const moved = {
    id: service.ID,
    spec,
    shoalSpec: translated(spec, seen, seen.twins),
    places,
    running: spec.Mode.Replicated ? tasks.length : places.length,
    hasData: pathMounts(service).length > 0 || volumeMounts(service).length > 0,
    hasSlotVolumes: usesOf(seen, service, tasks).some(({ isOfSlot }) => isOfSlot),
  };
  const about = (text: string): string => `service ${spec.Name} ${text}`;
  const warn = (text: string): void => void findings.warnings.add(about(text));
  const refuse = (text: string): void => void findings.obstacles.add(about(text));
  for (const check of [checkSpec, checkTasks, checkData, checkConstraints, checkMounts])
    check({ seen, service, moved, tasks, warn, refuse });
  const where = places.length === 0 ? '' : ` on ${joined(places.map((one) => one.hostname))}`;
  const ports = joined((spec.EndpointSpec?.Ports ?? []).flatMap(portName));
  findings.steps.add(`service ${spec.Name}${where}${ports === '' ? '' : `, with port ${ports}`}`);
  return moved;
}

function runningTasks(tasks: readonly Task[], serviceId: string): readonly Task[] {
  return tasks
    .filter((task) => task.ServiceID === serviceId && isRunning(task))
    .toSorted((left, right) => (left.Slot ?? 0) - (right.Slot ?? 0));
}

function portName({ PublishedPort, Protocol }: Port): readonly string[] {
  return PublishedPort === undefined ? [] : [`${PublishedPort}/${Protocol}`];
}

function checkSpec({ seen: { shoal }, moved: { spec }, refuse }: Subject): void {
  const error = attempt(() => refuseUnsupportedService(parseUntrustedJson(JSON.stringify(spec))));
  if (isShoalError(error)) refuse(`cannot be carried over: ${error.message}`);
  const own = spec.EndpointSpec?.Ports ?? [];
  for (const { Spec, Endpoint } of shoal.services) {
    if (Spec.Name.toLowerCase() === spec.Name.toLowerCase()) refuse('exists in Shoal already');
    for (const port of Endpoint?.Ports ?? []) {
      const [name] = portName(port);
      const collides = (one: Port): boolean =>
        portName(one)[0] === name && [one, port].some((each) => each.PublishMode === 'ingress');
      if (name !== undefined && own.some(collides))
        refuse(`publishes port ${name}, which ${Spec.Name} has in Shoal`);
    }
  }
}

function checkTasks({ seen, service, moved, tasks, warn, refuse }: Subject): void {
  const live = seen.swarm.tasks.filter((task) => task.ServiceID === service.ID && mayRun(task));
  if (['updating', 'rollback_started'].includes(service.UpdateStatus?.State ?? ''))
    refuse('is being updated: wait for the end of the update');
  for (const node of seen.swarm.nodes) {
    const name = hostnameOf(node);
    const isHere = live.some(({ NodeID }) => NodeID === node.ID);
    const twin = seen.twins.get(node.ID);
    // Without a task, any node may have the data.
    const mayHold = moved.hasData && (isHere || tasks.length === 0);
    if (node.Status.State !== 'ready') {
      if (isHere || moved.hasData)
        refuse(
          `may still run on ${name}, which is down: bring the node back, or switch it off and run "docker node rm"`,
        );
    } else if (twin === undefined) {
      if (mayHold) refuse(`may have data on ${name}, which has not joined Shoal`);
      else if (isHere) warn(`will no longer run on ${name}, which has not joined Shoal`);
    } else if ((isHere || mayHold) && twin.Status.State !== 'ready') {
      refuse(`needs ${name}, which is down in Shoal`);
    } else if (isHere && twin.Spec.Availability !== 'active') {
      refuse(`runs on ${name}, whose availability in Shoal is ${twin.Spec.Availability}`);
    }
  }
}

function checkData({ seen, service, moved, tasks, warn, refuse }: Subject): void {
  const live = seen.swarm.tasks.filter((task) => task.ServiceID === service.ID && mayRun(task));
  const wanted = service.Spec.Mode.Replicated?.Replicas ?? live.length;
  const isSettled = tasks.length === wanted && live.length === wanted;
  const count = `has ${tasks.length} of ${wanted} tasks running`;
  if (!isSettled && !moved.hasData) warn(`${count}; Shoal starts all of them`);
  if (!isSettled && moved.hasData)
    refuse(
      `${count}, or one is still stopping, so it is not known where its data is: repair it, or scale it to 0`,
    );
  const nodes = new Set(tasks.map(({ NodeID }) => NodeID)).size;
  const hasSlotPaths = JSON.stringify(pathMounts(service)).includes('.Task.Slot');
  if (hasSlotPaths && nodes > 1 && service.Spec.Mode.Replicated)
    refuse(
      'writes to a path for each slot, and a slot could start on another node: make it one service for each node',
    );
  if (!moved.hasSlotVolumes) return;
  if (tasks.some(({ Slot }, index) => Slot !== index + 1))
    refuse('has a volume for each slot, and gaps in its slot numbers');
  else if (nodes > 1 && nodes < tasks.length)
    refuse(
      'has a volume for each slot, and only some slots share a node: the swarm could not put them back on their nodes',
    );
}

function checkConstraints({ seen, moved, warn, refuse }: Subject): void {
  for (const text of moved.spec.TaskTemplate.Placement?.Constraints ?? []) {
    const id = constrainedId(text);
    if (id !== undefined && seen.twins.has(id))
      warn(`gets Shoal's id of the node in "${text}": change it in your files too`);
    else if (id !== undefined && text.includes('=='))
      refuse(`needs the node in "${text}", which has not joined Shoal`);
    if (!/^\s*node\.role\b/i.test(text)) continue;
    for (const node of seen.swarm.nodes) {
      const role = seen.twins.get(node.ID)?.Spec.Role ?? node.Spec.Role;
      if (role === node.Spec.Role) continue;
      const difference = `has "${text}", and ${hostnameOf(node)} is a ${role} in Shoal`;
      const verb = role === 'manager' ? 'demote' : 'promote';
      if (moved.places.some(({ swarm }) => swarm === node.ID))
        refuse(`${difference}: run "shoal node ${verb} ${hostnameOf(node)}"`);
      else warn(difference);
    }
  }
}

function checkMounts({ seen, moved: { spec, places }, warn }: Subject): void {
  const { Image = '', Mounts = [] } = spec.TaskTemplate.ContainerSpec ?? {};
  const [first] = places;
  if (!Image.includes('@') && first !== undefined)
    warn(
      `has an image without a digest. If no registry has it, other nodes get it with "shoal push --from ${first.hostname} ${Image}"`,
    );
  const anonymous = [
    ...Mounts.filter(({ Type, Source }) => Type === 'volume' && !Source).map(
      ({ Target }) => Target,
    ),
    ...(seen.imageVolumes.get(Image) ?? []).filter(
      (path) => !Mounts.some(({ Target }) => Target === path),
    ),
  ];
  for (const path of anonymous) warn(`loses its anonymous volume at ${path}, as with any update`);
  for (const { Type, Source = '', ReadOnly } of Mounts) {
    if (Type !== 'bind') continue;
    if (Source.endsWith('/docker.sock'))
      warn("mounts the engine's socket, which does not show Shoal's services");
    else if (!ReadOnly && spec.Mode.Replicated && spec.Labels?.[VolumeLabel.paths] === undefined)
      warn(
        `writes to ${Source}, and stays with that data only if you label it ${VolumeLabel.paths}=${Source}`,
      );
  }
}
