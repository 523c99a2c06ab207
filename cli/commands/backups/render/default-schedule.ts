import { BackupLabel } from '../../../../common/pure/labels/labels.ts';
import { shortList } from '../../../../common/pure/text/phrases.ts';
import type { DefaultSchedule, ScheduledVolume } from '../../../../proto/http/volume-backups.ts';
import { printableLines } from '../../../render/text.ts';

const volumesMax = 15;
const effects = { pause: 'pauses', stop: 'stops' };

/** What the repository's schedule backs up, and what it leaves out. */
export function renderDefaultSchedule(given: DefaultSchedule): string {
  const { Schedule, Keep, ClusterSchedule, Volumes } = given;
  const covered = Volumes.filter(({ LeftOut }) => LeftOut === undefined);
  const hidden = covered.length - volumesMax;
  const leftOut = Map.groupBy(
    Volumes.filter(({ LeftOut }) => LeftOut !== undefined),
    ({ LeftOut = '' }) => LeftOut,
  );
  const lines = [
    `The schedule "${Schedule}" (UTC) backs up:`,
    ...(ClusterSchedule === Schedule ? ['  the cluster'] : []),
    ...covered.slice(0, volumesMax).map((volume) => `  ${volume.Name}${effectOf(volume)}`),
    ...(hidden > 0 ? [`  … and ${hidden} more: see "shoal volume repository show --json"`] : []),
    '  each later volume that has no schedule of its own',
    ...(leftOut.size > 0 ? ['It leaves out for now, by the last reports of the nodes:'] : []),
    ...Array.from(leftOut, ([why, all]) => `  ${shortList(all.map(({ Name }) => Name))}: ${why}`),
    Keep === 'all'
      ? 'It keeps every snapshot. To limit that, run "shoal volume repository set --keep 7d,4w,6m".'
      : `It keeps the snapshots of ${Keep}.`,
    'If a database saves its data only when it stops, the backup stops it instead of pausing it.',
    `Data without a backup gets its first one after a minute. To leave a service out, label it ${BackupLabel.schedule}=none.`,
  ];
  return printableLines(lines);
}

function effectOf({ Mode, Services }: ScheduledVolume): string {
  if (Mode === 'command') return ` (runs ${BackupLabel.command})`;
  return Services.length === 0 ? '' : ` (${effects[Mode]} ${shortList(Services)})`;
}
