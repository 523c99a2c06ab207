import { Table } from '../../../proto/gen/objects.ts';
import { wakeOn } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderJobParts } from '../../leader/leader-writer.ts';
import { planCare } from '../placement/standby-care.ts';
import { standbyGroups } from '../rules/pairs.ts';

const passMs = 2000;

/** The leader's job that applies `planCare`. The durations of faults are not stored, so a new leader times them again. */
export async function careForPairs(
  parts: LeaderJobParts,
  term: number,
  signal: AbortSignal,
): Promise<void> {
  const { proposer, clock, newSetId: newId } = parts;
  const writer = new LeaderWriter(parts, term, 'standbys');
  let faults = new Map<string, number>();
  await whilePairsExist(parts, signal, async () => {
    const { view } = proposer;
    const before = faults;
    const nowMs = clock.nowMs();
    faults = new Map();
    const drafts = standbyGroups(view).flatMap((pairs) => {
      const hasLasted = (fault: string, durationMs: number): boolean => {
        const key = `${fault} ${pairs[0]?.home.standby?.standbyCopyId}`;
        const sinceMs = before.get(key) ?? nowMs;
        faults.set(key, sinceMs);
        return nowMs - sinceMs >= durationMs;
      };
      return planCare({ view, pairs, clusterMs: writer.nowMs, newId, hasLasted }) ?? [];
    });
    // One change in each pass, so that two groups never count on the same free disk space.
    for (const draft of drafts) if ((await writer.submit(draft, signal)).kind === 'done') break;
  });
}

/** Runs `pass` after each change of a volume, and periodically while any has a standby, until `signal` aborts. */
export async function whilePairsExist(
  { proposer, subscribe, clock }: LeaderJobParts,
  signal: AbortSignal,
  pass: () => Promise<void>,
): Promise<void> {
  using changed = wakeOn(subscribe, [Table.volumes]);
  while (!signal.aborted) {
    await pass();
    if (proposer.view.rows(Table.volumes).some(({ home }) => home.standby !== undefined))
      await changed.waitUpTo({ clock, durationMs: passMs, signal });
    else await changed.wait(signal);
  }
}
