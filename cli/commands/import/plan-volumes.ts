// Which copies of which volumes the swarm's tasks use, and which of them become homes.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { VolumeLabel } from '../../../common/pure/labels/labels.ts';
import { SpecTemplates } from '../../../common/pure/template/spec-templates.ts';
import { showsHost } from '../../../common/pure/volumes/volume-options.ts';
import type { Service, Task } from '../../../proto/http/docker-objects.ts';
import type { Mount } from '../../../proto/http/docker-specs.ts';
import { hostnameOf, isJob, isRunning, mayRun } from './cluster.ts';
import { joined, type Findings } from './findings.ts';
import type { MovedVolume } from './record.ts';
import { placeOf, type Survey } from './survey.ts';

/** One running task's mount of a named volume. */
export interface Use {
  readonly name: string;
  readonly service: Service;
  readonly nodeId: string;
  readonly writes: boolean;
  readonly isOfSlot: boolean;
  /** True if the name contains an id that differs in Shoal. */
  readonly isOfId: boolean;
}

/** The mounts of named volumes whose data may be on the node. */
export function volumeMounts({ Spec }: Service): readonly Mount[] {
  return (Spec.TaskTemplate.ContainerSpec?.Mounts ?? []).filter((mount) => {
    const { Name = '', Options = {} } = mount.VolumeOptions?.DriverConfig ?? {};
    const isLocal = ['', 'local'].includes(Name) && Options['device'] === undefined;
    return mount.Type === 'volume' && (mount.Source ?? '') !== '' && isLocal;
  });
}

/** The writable mounts of host paths: bind mounts, and local volumes whose options name one. */
export function pathMounts({ Spec }: Service): readonly Mount[] {
  return (Spec.TaskTemplate.ContainerSpec?.Mounts ?? []).filter(
    ({ Type, ReadOnly, VolumeOptions }) =>
      !ReadOnly && (Type === 'bind' || showsHost(VolumeOptions?.DriverConfig?.Options ?? {})),
  );
}

export function usesOf(seen: Survey, service: Service, tasks: readonly Task[]): readonly Use[] {
  return tasks
    .filter(({ ServiceID }) => ServiceID === service.ID)
    .flatMap((task) =>
      volumeMounts(service).map(({ Source = '', ReadOnly }) => {
        const expand = expander(seen, service, task);
        const name = expand(Source, 0, '');
        const isOfSlot = name !== expand(Source, 1, '');
        const isOfId = name !== expand(Source, 0, 'x');
        return { name, service, nodeId: task.NodeID ?? '', writes: !ReadOnly, isOfSlot, isOfId };
      }),
    );
}

function expander(
  { swarm }: Survey,
  { ID, Spec }: Service,
  task: Task,
): (text: string, slotsLater: number, idSuffix: string) => string {
  const { Hostname = '', Platform } =
    swarm.nodes.find((one) => one.ID === task.NodeID)?.Description ?? {};
  const platform = Platform && { os: Platform.OS, architecture: Platform.Architecture };
  const serviceLabels = new Map(Object.entries(Spec.Labels ?? {}));
  return (text, slotsLater, idSuffix) => {
    const slot = task.Slot === undefined ? 0 : task.Slot + slotsLater;
    const templates = new SpecTemplates(
      {
        taskId: task.ID + idSuffix,
        slot,
        serviceId: ID + idSuffix,
        serviceName: Spec.Name,
        serviceLabels,
      },
      { nodeId: `${task.NodeID}${idSuffix}`, hostname: Hostname, platform },
    );
    const expanded = attempt(() => templates.expand(text, 'mounts'));
    return isShoalError(expanded) ? text + idSuffix : expanded;
  };
}

export function planVolumes(
  seen: Survey,
  services: readonly Service[],
  findings: Findings,
): readonly MovedVolume[] {
  const running = seen.swarm.tasks.filter(isRunning);
  const uses = services.flatMap((service) => usesOf(seen, service, running));
  const others = seen.swarm.services
    .filter((service) => !services.includes(service))
    .flatMap((service) =>
      usesOf(seen, service, seen.swarm.tasks.filter(isJob(service.Spec) ? mayRun : isPlaced)),
    );
  return [...Map.groupBy(uses, ({ name }) => name)].map(([name, own]) => {
    checkSharing(seen, { name, own, others: others.filter((use) => use.name === name) }, findings);
    const home = homeOf(seen, { name, own }, findings);
    // Only a home takes a slot to the node of its volume.
    for (const { service, nodeId } of own.filter(({ isOfSlot }) => isOfSlot && home === undefined))
      if (uses.some((use) => use.service === service && use.nodeId !== nodeId))
        findings.obstacles.add(
          `service ${service.Spec.Name} has a volume for each slot, and a slot could start on another node: its volumes must be plain, writable and not per-node`,
        );
    return { name, home };
  });
}

/** Ended tasks count too, because a service that restarts has only those at times. */
function isPlaced({ NodeID }: Task): boolean {
  return NodeID !== undefined;
}

function checkSharing(
  { volumes }: Survey,
  {
    name,
    own,
    others,
  }: { readonly name: string; readonly own: readonly Use[]; readonly others: readonly Use[] },
  { obstacles }: Findings,
): void {
  const namesOf = (uses: readonly Use[]): string[] => uses.map(({ service }) => service.Spec.Name);
  if (own.some(({ isOfId }) => isOfId))
    obstacles.add(
      `the name of volume ${name} contains an id of the swarm, so Shoal's task would start with an empty one`,
    );
  if (others.length > 0 && [...own, ...others].some(({ writes }) => writes))
    obstacles.add(
      `volume ${name} is also mounted by ${joined(namesOf(others))}: name all its stacks in one import`,
    );
  const { Services = [], Copies = [] } = volumes.find(({ Name }) => Name === name) ?? {};
  if (Services.length > 0 && own.some(({ writes }) => writes))
    obstacles.add(`volume ${name} is mounted by ${joined(Services)} in Shoal`);
  for (const { Container, Node } of Copies)
    if (Container && !namesOf([...own, ...others]).some((one) => Container.startsWith(`${one}.`)))
      obstacles.add(`container ${Container} on ${Node} mounts volume ${name}: stop it first`);
}

/** Follows the policies that Shoal gives a new service. */
function homeOf(
  seen: Survey,
  { name, own }: { readonly name: string; readonly own: readonly Use[] },
  { steps, warnings, obstacles }: Findings,
): MovedVolume['home'] {
  const volume = seen.volumes.find(({ Name }) => Name === name);
  // Shoal does not list a volume that a person has created with a device or another driver.
  if (volume === undefined) return undefined;
  const hasHome = volume.Home !== undefined || own.some((use) => bondOf(use, own) === 'home');
  const bound = hasHome ? own.filter((use) => bondOf(use, own) !== 'per-node') : [];
  const hostnames = (uses: readonly Use[]): string =>
    joined(uses.map(({ nodeId }) => hostnameOf(seen.swarm.nodes.find(({ ID }) => ID === nodeId))));
  const home = placeOf(seen, bound[0]?.nodeId);
  if (new Set(bound.map(({ nodeId }) => nodeId)).size > 1) {
    obstacles.add(
      `volume ${name} is in use on ${hostnames(bound)}, and Shoal would keep one copy: give its services the label ${VolumeLabel.policy}=per-node`,
    );
  } else if (bound.length === 0) {
    steps.add(`volume ${name}: each of ${hostnames(own)} keeps its own copy`);
  } else if (home !== undefined) {
    steps.add(`volume ${name}: adopted on ${home.hostname}`);
    const old = volume.Copies.filter(({ NodeID, Empty }) => NodeID !== home.shoal && !Empty);
    if (old.length > 0)
      warnings.add(
        `volume ${name} also has data on ${joined(old.map(({ Node }) => Node))}, which is kept but not used`,
      );
  }
  return home;
}

function bondOf({ service, writes }: Use, all: readonly Use[]): 'home' | 'follows' | 'per-node' {
  const { Labels, Mode } = service.Spec;
  const policy = Labels?.[VolumeLabel.policy]?.trim().toLowerCase();
  if (Mode.Replicated === undefined || policy === 'per-node') return 'per-node';
  if (policy !== undefined) return 'home';
  if (!writes) return 'follows';
  const isOfSlot = all.some((use) => use.service === service && use.isOfSlot);
  return Mode.Replicated.Replicas === 1 || isOfSlot ? 'home' : 'per-node';
}
