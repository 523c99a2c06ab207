// The networks, secrets, configs and volumes that a stack token's container may reach.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { fileReferences, type FileKind } from '../../../common/pure/docker/file-references.ts';
import { isTargetOf } from '../../../common/pure/docker/share-targets.ts';
import { isGranted, isInScope, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import type { ServiceSpec, Share } from '../../../proto/gen/specs.ts';
import { isPredefinedNetwork } from '../../../common/pure/net/network-kinds.ts';
import { declaredVolumes, storedSpecs } from '../../stacks/plan/rules/owners.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { shareKeys } from '../../specs/services/privileged.ts';
import { parseShares } from '../../specs/services/share-labels.ts';
import { sharesOf } from '../../specs/services/shares.ts';
import type { NetworkRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { findNetwork } from '../../controlapi/networks/network.ts';
import { fileTables } from '../../stacks/plan/objects.ts';
import { serviceNameRefusals } from './names.ts';
import { unlessGranted, type Limit, type Refusal } from '../scope/refusal.ts';
import { namedVolumes, volumeRefusals } from '../scope/volumes.ts';

export interface RequestLimit extends Limit {
  /** What the request itself creates or uploads, each as `KIND:NAME` or `KIND:ID`. */
  readonly brings?: ReadonlySet<string>;
}

export function networkOf(view: StoreView, ref: string): NetworkRow | undefined {
  const row = attempt(() => findNetwork(view, ref));
  return isShoalError(row) ? undefined : row;
}

/** A foreign network and a missing one get the same refusal. The role decides about `host` and `bridge`. */
export function networkRefusals({ view, scope, brings }: RequestLimit, ref: string): Refusal[] {
  const row = networkOf(view, ref);
  if (brings?.has(`network:${ref}`) || isGranted(scope, 'network', row?.spec.name ?? ref))
    return [];
  if (row && (isInScope(scope, stackOf(row.spec)) || isPredefinedNetwork(row.id))) return [];
  const name = row && isUsedInScope({ view, scope }, row) ? row.spec.name : ref;
  return [
    { key: 'networks', text: `the network ${name} is not this stack's`, grant: `network:${name}` },
  ];
}

/** A stored spec has only the id, and a grant needs the name. */
function isUsedInScope(
  { view, scope }: Pick<Limit, 'view' | 'scope'>,
  { id }: NetworkRow,
): boolean {
  return storedSpecs(view).some(
    (spec) =>
      isInScope(scope, stackOf(spec)) && spec.task?.networks.some(({ target }) => target === id),
  );
}

/** Admission refuses a reference whose id and name do not belong together, so the name decides. */
export function fileRefusals(
  limit: RequestLimit,
  kind: FileKind,
  name: string,
  key: string = `${kind}s`,
): Refusal[] {
  const [row] = limit.view.named(fileTables[kind], name);
  if (limit.brings?.has(`${kind}:${name}`) || (row && isInScope(limit.scope, stackOf(row.spec))))
    return [];
  return unlessGranted(limit, kind, name, { key, text: `the ${kind} ${name} is not this stack's` });
}

/** What the container reaches by its own spec. */
export function referenceRefusals(limit: RequestLimit, spec: ServiceSpec): Refusal[] {
  const declared = declaredVolumes(spec);
  return [
    ...(spec.task?.networks ?? []).flatMap(({ target }) => networkRefusals(limit, target)),
    ...fileReferences(spec.task?.container).flatMap(({ kind, name }) =>
      fileRefusals(limit, kind, name),
    ),
    ...namedVolumes(spec).flatMap((name) => volumeRefusals(limit, name, declared.includes(name))),
  ];
}

/** What it reaches through the containers with which it has a namespace or volumes in common, in either direction. */
export function shareRefusals(limit: Limit, spec: ServiceSpec): Refusal[] {
  const parsed = attempt(() => parseShares(spec.labels));
  const own = [...sharesOf(spec), ...(isShoalError(parsed) ? [] : parsed)];
  const named = own.flatMap((one) =>
    one.service === '' ? [] : serviceNameRefusals(limit, one.service, keyOf(one)),
  );
  if (named.length > 0) return named;
  const others = limit.view
    .services()
    .map(({ current }) => current.spec)
    .filter((one) => one.name !== spec.name && stackOf(one) === limit.stack);
  const linked = new Set([spec]);
  const refusals: Refusal[] = [];
  for (const one of linked) {
    for (const other of others) {
      const share =
        (one === spec ? own : sharesOf(one)).find((each) => isTargetOf(each, other)) ??
        sharesOf(other).find((each) => isTargetOf(each, one));
      if (share === undefined || linked.has(other)) continue;
      linked.add(other);
      for (const found of referenceRefusals(limit, other))
        refusals.push({ ...found, key: keyOf(share), text: `in ${other.name}, ${found.text}` });
    }
  }
  return refusals;
}

function keyOf({ kind }: Share): string {
  return shareKeys[kind] ?? kind;
}

/** True if a stored spec, such as one that an admin has deployed, reaches something that the token may not. */
export function usesForeign(view: StoreView, scope: StackScope, spec: ServiceSpec): boolean {
  const limit = { view, scope, stack: stackOf(spec) };
  return referenceRefusals(limit, spec).length + shareRefusals(limit, spec).length > 0;
}
