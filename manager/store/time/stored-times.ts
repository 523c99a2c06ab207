// Which stored fields hold cluster time. The lists decide the result of a time step, so the kind of a
// released field never changes.

/**
 * - `event`: when something happened. Events keep their order.
 * - `countdown`: the start or the end of a wait. It moves with every step, so a step ends no wait.
 * - `retry`: when work is due. It moves only back, so time without a leader counts.
 * - `due`: a time of a schedule. It moves only forward, with the events, so that a clock that was behind makes nothing late.
 */
export type TimeKind = 'event' | 'countdown' | 'retry' | 'due';

const names: Readonly<Record<TimeKind, string>> = {
  event: `allocatedAtMs appliedAtMs atMs beganAtMs changedAtMs completedAtMs createdAtMs damagedSinceMs
    delaySinceMs endedAtMs failedAtMs failedOverAtMs failingSinceMs limitedSinceMs locationSinceMs
    missedSinceMs newBackupAtMs placedAtMs plannedAtMs pushedAtMs releasesAfterMs removingSinceMs runningSinceMs
    seriesMs sinceMs startedAtMs stoppedAtMs swappedAtMs updatedAtMs vanishedAtMs verifiedAtMs waitingSinceMs
    wallMs writtenAtMs`,
  countdown: 'deployedAtMs graceUntilMs queuedAtMs untilMs unusedSinceMs wantedAtMs',
  retry: 'heldUntilMs nextAttemptMs readDueMs',
  due: 'dueAtMs',
};

export const timeKinds: ReadonlyMap<string, TimeKind> = new Map(
  (['event', 'countdown', 'retry', 'due'] as const).flatMap((kind) =>
    names[kind].split(/\s+/).map((name) => [name, kind] as const),
  ),
);

/** The times in these messages come from a node's own clock, or name a moment in a database's log. */
const nodeReports: ReadonlySet<string> = new Set(['description', 'restart', 'log', 'replay']);

export type TimeMap = (timeMs: number, kind: TimeKind) => number;

/** Replaces each cluster time in a row or a message. Unset times and unchanged objects stay as they are. */
export function mapTimes<Value>(value: Value, map: TimeMap): Value {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  let copy: object | undefined;
  for (const [name, before] of Object.entries(value) as [string, unknown][]) {
    if (!before || nodeReports.has(name)) continue;
    const kind = timeKinds.get(name);
    const after = kind && typeof before === 'number' ? map(before, kind) : mapTimes(before, map);
    if (after === before) continue;
    copy ??= Array.isArray(value) ? [...(value as unknown[])] : { ...value };
    Reflect.set(copy, name, after);
  }
  return (copy ?? value) as Value;
}
