// The names that a stack token may give to new objects.
import { ComposeLabel } from '../../../common/pure/labels/labels.ts';
import { isTargetOf } from '../../../common/pure/docker/share-targets.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { ownsVolume } from '../../stacks/plan/rules/owners.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { nameKey } from '../../store/buckets.ts';
import { dependenciesOf } from '../../store/dependency-label.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import { foreignSpecs, type Limit, type Refusal } from '../scope/refusal.ts';
import { isNameOfStack, serviceOfImageVolume } from '../scope/stack-names.ts';

export function serviceNameRefusals(limit: Limit, name: string, key: string): Refusal[] {
  if (mayNameService(limit, name)) return [];
  const text = `the service name ${name} is not this stack's: choose another one that begins with ${limit.stack}_`;
  return [{ key, text }];
}

/** A new service would inherit the host name and the image volumes that a removed one has left under its name. */
function mayNameService(limit: Limit, name: string): boolean {
  const { view, scope, stack } = limit;
  const existing = serviceNamed(view, name);
  if (existing !== undefined) return stackOf(existing.current.spec) === stack;
  const volumes = [
    ...view.rows(Table.volumes).map(({ id }) => id),
    ...view
      .nodes()
      .flatMap(({ status }) => status.description?.volumes?.copies.map((one) => one.name) ?? []),
  ];
  return (
    isNameOfStack(limit, name) &&
    view
      .rowsBy(Table.slots, nameKey(name))
      .every(({ identity }) => isInScope(scope, identity.stack)) &&
    volumes.every((one) => serviceOfImageVolume(one) !== name || ownsVolume(view, scope, one))
  );
}

/** Checks the names by which a service is found, and those of the services that it waits for. */
export function identityRefusals(limit: Limit, spec: ServiceSpec): Refusal[] {
  const { view, stack } = limit;
  const { labels, mounts = [] } = spec.task?.container ?? {};
  const refusals = [
    ...serviceNameRefusals(limit, spec.name, 'name'),
    ...dependenciesOf(spec).flatMap(({ name }) => serviceNameRefusals(limit, name, 'depends_on')),
  ];
  for (const label of [stackNamespaceLabel, 'com.docker.compose.project']) {
    const all = [spec.labels, labels, ...mounts.map(({ volumeLabels }) => volumeLabels)];
    if (all.some((one) => (one?.get(label) ?? stack) !== stack))
      refusals.push({ key: 'labels', text: `the label ${label} must be ${stack}` });
  }
  const share = {
    service: '',
    container: spec.labels.get(ComposeLabel.containerName)?.trim() ?? '',
  };
  const current = serviceNamed(view, spec.name)?.current.spec;
  const isTaken = (other: ServiceSpec): boolean =>
    isTargetOf(share, other) || other.name === share.container;
  if (!(current && isTargetOf(share, current)) && foreignSpecs(limit).some(isTaken))
    refusals.push({
      key: 'container_name',
      text: `the name ${share.container} is taken: choose another one`,
    });
  return refusals;
}
