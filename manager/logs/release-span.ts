// Which tasks and which time belong to a release.
import { readReason, reasonAs } from '../../common/pure/cluster/reason-formats.ts';
import type { TimelineLine } from '../../proto/gen/changeset.ts';
import { parseReason } from '../reports/timeline/reasons.ts';
import type { TaskRow } from '../store/rows.ts';
import type { KeptTask } from './broker/log-reader.ts';

/** A release's tasks are those that it has started or kept. It lasts until its rollback or its successor has ended; `toMs` is 0 until then. */
export interface ReleaseSpan {
  readonly includes: (task: TaskRow) => boolean;
  readonly hasStarted: (log: KeptTask) => boolean;
  readonly mayKeep: (log: KeptTask) => boolean;
  /** Its services that no longer exist, by their short names. `isKept` is false if a service kept no logs. */
  readonly removed?: readonly { readonly name: string; readonly isKept: boolean }[] | undefined;
  readonly fromMs: number;
  readonly toMs: number;
}

interface PastRelease {
  readonly number: number;
  readonly start: TimelineLine;
  end: TimelineLine;
  /** The first step of its rollback. */
  undo?: TimelineLine;
}

/** The span of a removed stack's release, which only the timeline still has. */
export function removedSpan(
  timeline: readonly TimelineLine[],
  stack: string,
  number: number,
): ReleaseSpan | undefined {
  const all = pastReleases(timeline, stack);
  const index = all.findLastIndex((one) => one.number === number);
  const [release, ...later] = index < 0 ? [] : all.slice(index);
  if (release === undefined) return undefined;
  const { start, undo } = release;
  const endRevision = (undo ?? later[0]?.start)?.revision ?? Infinity;
  return {
    includes: () => false,
    hasStarted: ({ specVersion }) => specVersion >= start.revision && specVersion < endRevision,
    mayKeep: ({ specVersion }) => !undo && specVersion < start.revision,
    fromMs: start.wallMs,
    toMs: (undo ? release : later.find((one) => !one.undo))?.end.wallMs ?? 0,
  };
}

function pastReleases(timeline: readonly TimelineLine[], stack: string): readonly PastRelease[] {
  const all: PastRelease[] = [];
  for (const line of timeline.filter((one) => one.applied && one.reason.includes('release '))) {
    const { form, parts: [number, name] = [] } = readReason('change', line.reason) ?? {};
    const last = all.at(-1);
    if (name === stack && (form === 'releaseStart' || form === 'sameRelease'))
      all.push({ number: Number(number), start: line, end: line });
    else if (last && name === stack && form === 'releaseProgress') last.end = line;
    else if (last && parseReason(line.reason).detail === reasonAs('byFailedRelease', last.number))
      last.undo ??= line;
  }
  // Another stack's release may have had the same number. A release's own rollback precedes its end.
  return all.map(({ undo, ...one }) =>
    undo && undo.revision < one.end.revision ? { ...one, undo } : one,
  );
}
