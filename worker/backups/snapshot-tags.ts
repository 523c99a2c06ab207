// The tags from which the retention knows a snapshot's kind, order and age, whatever a node's clock showed.
import type { StoredSnapshot } from './port.ts';

const manualTag = 'manual';
/**
 * The snapshot was read from a standby's disk, which gets a file's data and its timestamps at
 * different times. Equal timestamps then prove nothing, so it has no parent and is none.
 */
export const standbyTag = 'standby';
/** The most that one gap between snapshots adds to `elapsed`, and so the most that a jump of the clock does. */
const stepMaxMs = 172_800_000;

export function manualTags(job: { readonly isManual: boolean }): readonly string[] {
  return job.isManual ? [manualTag] : [];
}

export function isManual({ tags }: StoredSnapshot): boolean {
  return tags.includes(manualTag);
}

/** A Lamport timestamp: the snapshot's time, or more if an earlier snapshot has a later time. */
export function orderOf(snapshot: StoredSnapshot): number {
  return Math.max(snapshot.timeMs, numberTag(snapshot, 'order'));
}

/** The sum of the gaps between all snapshots up to this one, in milliseconds. */
export function elapsedOf(snapshot: StoredSnapshot): number {
  return numberTag(snapshot, 'elapsed');
}

/** The tags of a snapshot with this time that follows `earlier`, which is sorted by `orderOf`. */
export function timeTags(earlier: readonly StoredSnapshot[], timeMs: number): readonly string[] {
  const last = earlier.at(-1);
  if (last === undefined) return [];
  const elapsedMs = earlier.reduce((most, each) => Math.max(most, elapsedOf(each)), 0);
  const stepMs = Math.min(Math.max(timeMs - last.timeMs, 0), stepMaxMs);
  const order = timeMs > orderOf(last) ? [] : [`order=${Math.floor(orderOf(last)) + 1}`];
  return [`elapsed=${Math.floor(elapsedMs + stepMs)}`, ...order];
}

function numberTag({ tags }: StoredSnapshot, name: string): number {
  return Number(tags.find((tag) => tag.startsWith(`${name}=`))?.slice(name.length + 1)) || 0;
}
