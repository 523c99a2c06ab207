// Placement groups: the services that links connect, and that therefore run on one node.
import { groupLabel, labelWord } from '../../../../common/pure/labels/labels.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import { LinkRole, type GroupLink, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { groupsKey, hubKey, linkKey } from '../../../store/buckets.ts';
import { compareText } from '../../../store/order.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import { isLive, isPlaced } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';

/** The links that count. A guest's link needs a hub, and a service may opt out of all but the required ones. */
export function linksOf(view: StoreView, spec: ServiceSpec | undefined): readonly GroupLink[] {
  return keptLinks(spec).filter((link) => counts(view, link));
}

function counts(view: StoreView, { key, role }: GroupLink): boolean {
  return (
    role !== LinkRole.linkGuest ||
    view.rowsBy(Table.services, hubKey(key)).some((one) => isHub(one, key))
  );
}

function keptLinks(spec: ServiceSpec | undefined): readonly GroupLink[] {
  if (spec?.group === undefined) return [];
  return hasOptedOut(spec) ? spec.group.links.filter(isRequired) : spec.group.links;
}

export function hasOptedOut({ labels }: ServiceSpec): boolean {
  return labelWord(labels, groupLabel) === 'none';
}

export function isRequired({ role }: GroupLink): boolean {
  return role === LinkRole.linkRequired;
}

export function isGrouped(view: StoreView, service: ServiceRow | undefined): boolean {
  const spec = service?.current.spec;
  return spec?.group !== undefined && linksOf(view, spec).length > 0;
}

/** True for the hub of the link with that key, or of any link. */
export function isHub({ current }: ServiceRow, key?: string): boolean {
  return keptLinks(current.spec).some(
    (link) => link.role === LinkRole.linkHub && link.key === (key ?? link.key),
  );
}

export function holdersOf(view: StoreView, key: string): readonly ServiceRow[] {
  return view
    .rowsBy(Table.services, linkKey(key))
    .filter(({ current }) => keptLinks(current.spec).some((link) => link.key === key));
}

/** The service and those that its links reach, also through others; by name. */
export function membersWith(
  view: StoreView,
  service: ServiceRow,
  follows: (link: GroupLink) => boolean = () => true,
): readonly ServiceRow[] {
  const members = new Map([[service.id, service]]);
  const seen = new Set<string>();
  for (const { current } of members.values()) {
    for (const link of keptLinks(current.spec).filter(follows)) {
      if (seen.has(link.key)) continue;
      seen.add(link.key);
      if (!counts(view, link)) continue;
      for (const one of holdersOf(view, link.key)) members.set(one.id, one);
    }
  }
  return [...members.values()].toSorted((left, right) =>
    compareText(left.current.spec.name, right.current.spec.name),
  );
}

/** The groups of the services, by default of all; each group once. */
export function groupsAmong(
  view: StoreView,
  services: readonly ServiceRow[] = view.rowsBy(Table.services, groupsKey),
): readonly (readonly ServiceRow[])[] {
  const seen = new Set<string>();
  return services.flatMap((service) => {
    if (seen.has(service.id) || !isGrouped(view, service)) return [];
    const members = membersWith(view, service);
    for (const { id } of members) seen.add(id);
    return [members];
  });
}

/** Each link that at least two of the members have, in the words of its hub. */
export function sharedLinks(view: StoreView, members: readonly ServiceRow[]): readonly GroupLink[] {
  const links = members
    .flatMap(({ current }) => keptLinks(current.spec))
    .filter(({ role }) => role !== LinkRole.linkGuest);
  return [...new Map(links.map((link) => [link.key, link])).values()].filter(
    ({ key }) => holdersOf(view, key).length > 1,
  );
}

/** The service's tasks that have a node and should run. */
export function placedTasks(view: StoreView, { id }: ServiceRow): readonly TaskRow[] {
  return view.tasksOfService(id).filter((task) => isPlaced(task) && isLive(task));
}
