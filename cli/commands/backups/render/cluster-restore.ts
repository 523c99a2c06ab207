import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import type { ClusterRestorePlan } from '../../../../proto/http/cluster-restore.ts';
import { renderList } from '../../../render/format.ts';
import { printable } from '../../../render/text.ts';
import { shortSnapshot, timeWithAge } from './volume-backups.ts';

/** The plan of `restore --from`. */
export function renderRestorePlan(plan: ClusterRestorePlan, nowMs: number): string {
  const rows = plan.Parts.map(({ Kind, Name, Snapshot, Time, Size }) => [
    Kind,
    Name,
    Snapshot === undefined ? '-' : shortSnapshot(Snapshot),
    Time === undefined ? 'no backup' : timeWithAge(Time, nowMs),
    Size === undefined ? '-' : humanBytes(Size),
  ]);
  return [
    `Restore from ${printable(plan.Location)}:\n`,
    renderList(['Part', 'Name', 'Snapshot', 'Time', 'Size'], rows, undefined),
    ...section('Does not come back', plan.Missing),
    ...section('Note', plan.Warnings),
    '',
  ].join('\n');
}

function section(title: string, lines: readonly string[]): readonly string[] {
  if (lines.length === 0) return [];
  return [`${title}:\n${lines.map((line) => `  ${printable(line)}\n`).join('')}`];
}
