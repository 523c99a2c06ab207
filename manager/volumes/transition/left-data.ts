// What the rules know and ask about data that a service leaves behind.
import type { DataMount } from '../../../proto/gen/objects.ts';
import { newMount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { dataRecord, mountsOf } from '../../stacks/data/rules/data-record.ts';
import { overlaps } from '../../stacks/data/rules/host-paths.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf, homeName } from '../rules/copies.ts';
import { volumeRow } from '../rules/users.ts';
import { hasVanished, holdsData } from '../rules/vanished.ts';
import { databaseIn } from '../rules/databases/writers.ts';
import { membersOf, type DataFinding, type ServiceChange, type Transition } from './transition.ts';
import { isAtOrBelow } from '../rules/databases/seen-databases.ts';

/** The record of the services that the stack no longer has, or that the transition leaves out or creates again. */
export function formerData(transition: Transition): readonly DataMount[] {
  const { view, stack, kind } = transition;
  if (kind !== 'deploy' && kind !== 'rollback') return [];
  const members = membersOf(transition);
  if (members.every(({ before, spec }) => before ?? spec.oneOff)) return [];
  const staying = new Set(members.map(({ before }) => before?.current.spec.name));
  return dataRecord(view, stack).filter(({ service }) => !staying.has(service));
}

/** True if a node has reported files in the volume. */
export function isObserved(view: StoreView, volume: string): boolean {
  const row = volumeRow(view, volume);
  if (row?.home.hadData === true) return !hasVanished(view, row);
  return copiesOf(view, volume).some(({ copy }) => holdsData(copy));
}

export function databaseOf(view: StoreView, spec: ServiceSpec, old: DataMount): string | undefined {
  const source = old.place.startsWith('/') ? old.place : old.volume;
  return databaseIn(view, spec, newMount({ source, target: old.target }));
}

export function isMountedBy(services: readonly ServiceChange[], { place }: DataMount): boolean {
  return services.some(({ spec }) => mountsOf(spec).some(({ source }) => overlaps(source, place)));
}

/** Such as `shop_data on n1`. */
export function whereIs(view: StoreView, { place, volume }: DataMount): string {
  const row = volumeRow(view, volume);
  return row === undefined ? place : `${place} on ${homeName(view, row)}`;
}

/** Asks if a node has seen the data, and otherwise only names it. A node's report lags, so a database is never taken for empty. */
export function askToLeave(
  view: StoreView,
  { name: service, spec }: ServiceChange,
  old: DataMount,
  text: string,
): DataFinding {
  const isDatabase = isAtOrBelow(old.pgdata, old.target) || databaseOf(view, spec, old);
  const finding = { service, text, hidesData: true };
  return isDatabase || isObserved(view, old.volume)
    ? { ...finding, effect: 'ask', id: `leave/${service}/${old.place}` }
    : { ...finding, effect: 'warn' };
}
