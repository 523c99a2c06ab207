// Turns a project's service into the job that runs one command.
import { ShoalError } from '../../../common/pure/errors.ts';
import { hostOptionLabels } from '../../../common/pure/labels/host-options.ts';
import { filesLabel, HookLabel, ShareLabel } from '../../../common/pure/labels/labels.ts';
import { withoutProxyMarks } from '../../../common/pure/stacks/proxy-marks.ts';
import * as specs from '../../../proto/gen/specs.ts';
import type { Mount, ServiceSpec, TaskSpec } from '../../../proto/gen/specs.ts';
import type { OneOffOptions } from '../../../proto/http/one-offs.ts';
import { shortName } from '../rules/stack.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { clashesOf, type Clash } from '../../volumes/rules/databases/one-offs.ts';
import { cleanPath, pathsLabel, policyLabel } from '../../volumes/rules/policy.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import { withSharedCopies } from '../plan/policy.ts';
import type { WantedService } from '../plan/service.ts';
import type { Goal, PlanContext } from '../plan/plan.ts';
import { isOfStopped } from '../rules/stopped.ts';
import { withPin } from '../../images/rules/image-pin.ts';

/** The other labels would give the one-off a route, a schedule, a backup or a name of its service. */
const keptLabels: readonly string[] = [
  pathsLabel,
  filesLabel,
  ...hostOptionLabels,
  ...Object.values(ShareLabel),
  HookLabel.post_start,
];
const stemLength = 50;
const suffixLength = 8;

/** @throws ShoalError  `invalidArgument` */
export function goalOfOneOff(context: PlanContext, goal: Goal, options: OneOffOptions): Goal {
  const services = goal.services.map((service) => ({
    ...service,
    spec: withDatabasesReadOnly(context, service.name, jobOf(context, service, options)),
  }));
  return { services, spared: [], prune: false, isAlone: true, declared: goal.declared };
}

function jobOf(context: PlanContext, service: WantedService, options: OneOffOptions): ServiceSpec {
  const { view } = context.draft;
  const spec = withSharedCopies(view, service);
  const suffix = context.newId().slice(-suffixLength);
  const name = options.Name || `${spec.name.slice(0, stemLength)}-run-${suffix}`;
  if (serviceNamed(view, name) !== undefined)
    throw new ShoalError('invalidArgument', `the service ${name} exists: choose another name`);
  const isShared = ['exclusive', 'shared'].includes(spec.labels.get(policyLabel) ?? '');
  const labels = new Map([...spec.labels].filter(([label]) => keptLabels.includes(label)));
  labels.set(policyLabel, isShared ? 'shared' : 'per-node');
  if (!spec.task?.container?.mounts.length) labels.delete(policyLabel);
  const value = specs.newReplicatedJobMode({ maxConcurrent: 1, totalCompletions: 1 });
  return specs.newServiceSpec({
    name,
    labels,
    task: spec.task && taskOf(withPin(view, spec, spec.task), constraintsOf(view, spec, isShared)),
    mode: specs.newServiceMode({ mode: { kind: 'replicatedJob', value } }),
    endpoint: specs.newEndpointSpec({ mode: specs.EndpointMode.dnsrr }),
    group: spec.group,
    oneOff: specs.newOneOff({ isAttached: !options.Detach, isRemoved: options.Remove === true }),
  });
}

/** The data's node need not have room for a second reservation. */
function taskOf(task: TaskSpec, constraints: readonly string[]): TaskSpec {
  const { container, reservations } = task;
  const healthcheck = specs.newHealthConfig({ test: ['NONE'] });
  return {
    ...task,
    container: container && { ...withoutProxyMarks(container), healthcheck },
    networks: task.networks.map((network) => ({ ...network, aliases: [] })),
    reservations: reservations && { ...reservations, nanoCpus: 0, memoryBytes: 0 },
    restart: specs.newRestartPolicy({ condition: specs.RestartCondition.restartNone }),
    placement: specs.newPlacement({ ...task.placement, constraints }),
  };
}

/** A home decides alone, because a constraint would move the data. Without one, the data is where the service runs. */
function constraintsOf(view: StoreView, spec: ServiceSpec, isShared: boolean): readonly string[] {
  const mounts = spec.task?.container?.mounts ?? [];
  const paths = spec.labels.get(pathsLabel)?.split(',') ?? [];
  const own = spec.task?.placement?.constraints ?? [];
  if (isShared)
    return [...paths, ...mounts.map(({ source }) => source)].some((one) => volumeRow(view, one))
      ? []
      : own;
  const row = serviceNamed(view, spec.name);
  const usesHost = mounts.length > 0 || row?.placement?.stickyNodeId;
  const [latest] = (row && usesHost ? view.tasksOfService(row.id) : [])
    .filter((task) => isPlaced(task) && view.node(task.nodeId))
    .toSorted(
      (a, b) =>
        Number(isLive(b)) - Number(isLive(a)) || a.slot - b.slot || b.createdAtMs - a.createdAtMs,
    );
  return latest === undefined ? own : [`node.id==${latest.nodeId}`];
}

function withDatabasesReadOnly(
  { draft }: PlanContext,
  Service: string,
  given: ServiceSpec,
): ServiceSpec {
  const { view, stack } = draft;
  const running = new Set(
    [...view.tasks()]
      .filter((task) => isLive(task) && !isOfStopped(view, task))
      .map(({ revision }) => revision.spec),
  );
  let spec = given;
  for (const other of running) {
    for (const clash of clashesOf(view, spec, other)) {
      spec = withReadOnly(spec, clash);
      const remedy = other.oneOff ? 'wait for its end' : `stop ${shortName(stack, other)} first`;
      const Message = `${clash.mount.target}${clash.below} is read-only, because ${other.name} runs on that ${clash.database} data: to write there, ${remedy}`;
      draft.warnings.push({ Service, Message });
    }
  }
  return spec;
}

/** A database further down gets a mount of its own, so that the rest stays writable. */
function withReadOnly(spec: ServiceSpec, { mount, below }: Clash): ServiceSpec {
  const { task } = spec;
  if (task?.container === undefined) return spec;
  const source: Partial<Mount> =
    mount.type === specs.MountType.bind
      ? { source: mount.source + below }
      : { volumeSubpath: (mount.volumeSubpath + below).replace(/^\//, '') };
  const target = below === '' ? mount.target : cleanPath(mount.target + below);
  const others = task.container.mounts.filter((one) => one.target !== target);
  const mounts = [...others, { ...mount, ...source, target, readOnly: true }];
  return { ...spec, task: { ...task, container: { ...task.container, mounts } } };
}
