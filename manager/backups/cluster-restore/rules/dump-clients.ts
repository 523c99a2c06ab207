// The services that must not start while a database lacks its dump.
import { Table } from '../../../../proto/gen/objects.ts';
import { pendingDumps, type PendingDump } from '../../rules/dumps.ts';
import { slotsUsing } from '../../../volumes/rules/users.ts';
import { dependenciesOf } from '../../../store/dependency-label.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';
import { currentRelease, partsOf, serviceOfPart, stackOf } from '../../../stacks/rules/stack.ts';

/** The pending dumps of the databases that the service can reach. A database does not wait, nor does what it depends on. */
export function awaitedDumps(view: StoreView, service: ServiceRow): readonly PendingDump[] {
  const dumps = pendingDumps(view);
  const needed = new Set(dumps.map((dump) => dump.service));
  for (const one of needed) for (const other of prerequisites(view, one)) needed.add(other);
  return needed.has(service) ? [] : dumps.filter((dump) => mayUse(view, service, dump));
}

function prerequisites(view: StoreView, { current: { spec } }: ServiceRow): readonly ServiceRow[] {
  const release = currentRelease(view.row(Table.stacks, stackOf(spec)));
  const parts = release === undefined ? [] : partsOf(view, release);
  const names = parts
    .find((part) => part.spec.service?.name === spec.name)
    ?.spec.dependsOn.map(({ name }) => name);
  return [
    ...parts
      .filter((part) => names?.includes(part.spec.name))
      .flatMap((part) => serviceOfPart(view, part) ?? []),
    ...dependenciesOf(spec).flatMap(({ name }) => view.named(Table.services, name)),
  ];
}

function mayUse(view: StoreView, client: ServiceRow, { service, entries }: PendingDump): boolean {
  const own = client.current.spec;
  const database = service.current.spec;
  const networks = new Set(database.task?.networks.map(({ target }) => target));
  return (
    (stackOf(own) !== '' && stackOf(own) === stackOf(database)) ||
    (database.endpoint?.ports.length ?? 0) > 0 ||
    own.task?.networks.some(({ target }) => networks.has(target)) === true ||
    entries.some(({ name }) => slotsUsing(view, name).some((slot) => slot.service.id === client.id))
  );
}
