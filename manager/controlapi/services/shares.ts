import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import { HostOptionLabel, labelError, ShareLabel } from '../../../common/pure/labels/labels.ts';
import { isTargetOf } from '../../../common/pure/docker/share-targets.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isSameContainer } from '../../specs/tasks/same-container.ts';
import { parseHooks, parseShares } from '../../specs/services/share-labels.ts';
import { sharedServices, sharesOf } from '../../specs/services/shares.ts';
import type { StoreView } from '../../store/view.ts';
import { protectedMounts } from '../../volumes/rules/databases/borrowed-databases.ts';
import { shareLabels } from '../../specs/services/label-sets.ts';
import { labelsInEffect } from '../validate/dormant-labels.ts';

/**
 * Copies the labels `shoal.share.*` and `shoal.hooks.*` into the task spec.
 * @throws ShoalError `invalidSpec {field}`
 */
export function withShares(
  view: StoreView,
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
): ServiceSpec {
  if (spec.task?.container === undefined) return spec;
  const labels = labelsInEffect(shareLabels, spec, current);
  const container = {
    ...spec.task.container,
    shares: parseShares(labels),
    hooks: parseHooks(labels),
  };
  const next = { ...spec, task: { ...spec.task, container } };
  checkNetwork(next);
  if (labels.has(ShareLabel.pid) && container.hostOptions.has(HostOptionLabel.pid))
    throw labelError(`give either ${ShareLabel.pid} or ${HostOptionLabel.pid}`);
  checkCycle(view, next);
  return next;
}

/** Records whether an operator has chosen the container. An admin who only scales the service does not vouch for it. */
export function withShareAuthor(
  spec: ServiceSpec,
  role: ApiRole | undefined,
  current: ServiceSpec | undefined,
): ServiceSpec {
  if (sharesOf(spec).length === 0)
    return spec.operatorShares ? { ...spec, operatorShares: false } : spec;
  const isKept = current !== undefined && isSameContainer(spec.task, current.task);
  return {
    ...spec,
    operatorShares: isKept ? current.operatorShares : spec.operatorShares || role === 'operator',
  };
}

/** Says where sharing differs from Compose. */
export function shareWarnings(view: StoreView, spec: ServiceSpec): string[] {
  const found = sharedServices(view, spec);
  const plain = sharesOf(spec).filter(
    (one) => one.container !== '' && !found.some(({ share }) => share === one),
  );
  const withFiles = found.filter(
    ({ share, service }) =>
      share.kind === 'volumes' &&
      share.container !== '' &&
      service.current.spec.task?.container?.trees.length,
  );
  return [
    ...plain.map(
      ({ container }) =>
        `no service has the container name ${container}, so the task waits for such a container on its node: constrain the service to the node that has it`,
    ),
    ...withFiles.map(
      ({ share }) =>
        `the read-only project files of ${share.container} are not among the volumes that it shares`,
    ),
    ...protectedMounts(view, spec).flatMap(({ mount, lender, database }) =>
      database === undefined
        ? []
        : `${mount.target} is read-only, because ${lender.name} runs on that ${database} data: to write there, set x-shoal.volumes to shared`,
    ),
  ];
}

function checkNetwork({ task, endpoint, route }: ServiceSpec): void {
  const share = task?.container?.shares.find(({ kind }) => kind === 'network');
  if (share === undefined || task?.container === undefined) return;
  const { hostname, hosts, dns } = task.container;
  const target = share.service || share.container;
  const [own] =
    Object.entries({
      networks: task.networks.length,
      'published ports': endpoint?.ports.length,
      'a route': route,
      ...(target !== '' && {
        'a host name': hostname,
        'extra hosts': hosts.length,
        'DNS servers': dns?.nameservers.length,
      }),
    }).find(([, value]) => Boolean(value)) ?? [];
  if (own === undefined) return;
  throw labelError(
    target === ''
      ? `a service without a network cannot have ${own}`
      : `a service that shares the network of ${target} cannot have ${own}: move that setting to ${target}`,
  );
}

function checkCycle(view: StoreView, spec: ServiceSpec): void {
  const reached = new Set([spec]);
  for (const one of reached) {
    if (sharesOf(one).some((share) => isTargetOf(share, spec)))
      throw labelError(
        `${spec.name} would share with itself${one === spec ? '' : ` through ${one.name}`}, so it could never start`,
      );
    for (const { service } of sharedServices(view, one)) reached.add(service.current.spec);
  }
}
