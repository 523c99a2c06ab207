import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import {
  isOperating,
  operationName,
  replacedBytes,
  standbyCheckText,
  standbyStateText,
  type ClusterVolume,
  type ReplacedContentInfo,
  type VolumeCopyInfo,
} from '../../../../proto/http/volumes.ts';
import { humanAgo } from '../../../render/age.ts';
import { isPlainTable, renderList } from '../../../render/format.ts';
import { renderTable } from '../../../render/table.ts';
import { printable } from '../../../render/text.ts';
import { rangeText, verifiedText } from '../../backups/render/volume-backups.ts';
import { withBytes } from '../../../../common/pure/text/progress-text.ts';

/** Copies that `volume ls` names; it counts the others. */
const namedCopies = 4;

const operationVerbs = {
  move: 'moving',
  conversion: 'converting',
  restore: 'restoring',
  import: 'importing',
  backup: 'backing up',
} as const;

/** The table of `volume ls`. It has the column of standbys only if there is one. */
export function renderVolumes(
  volumes: readonly ClusterVolume[],
  nowMs: number,
  format?: string,
): string {
  const hasColumn = !isPlainTable(format) || volumes.some(({ Standby }) => Standby);
  return renderList(
    [
      'Name',
      'Home',
      ...(hasColumn ? ['Standby'] : []),
      'Policy',
      'Size',
      'Services',
      'OtherCopies',
      'LastBackup',
      'Verified',
    ],
    volumes.map((volume) => [
      volume.Name,
      homeText(volume) + (isOperating(volume) ? ` (${operationText(volume)})` : ''),
      ...(hasColumn ? [standbyText(volume)] : []),
      volume.Policy || '-',
      sizeText(volume.Size),
      volume.Services.join(', ') || '-',
      otherCopiesText(volume.Copies),
      lastBackupText(volume, nowMs),
      verifiedText(volume.LastBackup, volume.Verification, nowMs),
    ]),
    format,
  );
}

/** The text of `volume inspect`. */
export function renderVolume(volume: ClusterVolume, nowMs: number): string {
  const pause = volume.LastBackup?.Pause;
  const facts = [
    ['Name', volume.Name],
    ['Home', homeText(volume)],
    ...standbyFacts(volume, nowMs),
    ['Policy', volume.Policy || '-'],
    ['Services', volume.Services.join(', ') || '-'],
    ['Size', sizeText(volume.Size)],
    ['Last backup', lastBackupText(volume, nowMs)],
    ...(pause === undefined ? [] : [['Last pause', pause.Text] as const]),
    ...(volume.Log === undefined ? [] : [['Restorable', rangeText(volume.Log, nowMs)] as const]),
    ['Verified', verifiedText(volume.LastBackup, volume.Verification, nowMs)],
    ['Operation', latestOperationText(volume, nowMs)],
  ] as const;
  const copies = volume.Copies.flatMap((copy) => [
    [
      copy.Node,
      copy.State,
      copy.Empty ? 'empty' : sizeText(copy.Size),
      agoText(copy.ChangedAt, nowMs) ?? 'unknown',
      copyNote(copy),
    ],
    ...(copy.Replaced ?? []).map(({ ID, Time, Size, ChangedAt }) => [
      copy.Node,
      'replaced',
      sizeText(Size),
      agoText(ChangedAt, nowMs) ?? 'unknown',
      `${ID}, replaced ${agoText(Time, nowMs) ?? ''}`,
    ]),
  ]);
  const { Standby } = volume;
  if (Standby !== undefined)
    copies.push([Standby.Node, 'standby', '-', '-', standbyStateText(Standby)]);
  const head = facts.map(([name, text]) => `${name.padEnd(13)}${printable(text)}\n`).join('');
  return `${head}\n${renderTable(['NODE', 'STATE', 'SIZE', 'LAST CHANGE', 'NOTE'], copies)}`;
}

/** What an active operation does at the moment, and how many bytes it has done. */
export function operationProgress(volume: ClusterVolume): { step: string; bytes: string } {
  const { Awaits } = volume.Operation ?? {};
  if (Awaits) return { step: `waiting for ${Awaits}`, bytes: '' };
  const activities = volume.Copies.flatMap(({ Activity }) => Activity ?? []);
  const activity = activities.find(({ DoneBytes }) => DoneBytes > 0) ?? activities[0];
  const tasks = volume.Operation?.State === 'stopping' ? ', stopping its services' : '';
  const step = operationText(volume) + tasks + (activity?.Text ? `: ${activity.Text}` : '');
  return { step, bytes: withBytes('', activity?.DoneBytes ?? 0, activity?.TotalBytes ?? 0) };
}

function operationText({ Operation }: ClusterVolume): string {
  if (Operation === undefined) return '';
  const name = operationName(Operation);
  const verb = Operation.Awaits ? `waiting for its ${name}` : operationVerbs[name];
  return verb + (Operation.To === '' ? '' : ` to ${Operation.To}`);
}

function latestOperationText(volume: ClusterVolume, nowMs: number): string {
  if (volume.Operation === undefined) return '-';
  if (isOperating(volume)) {
    const { step, bytes } = operationProgress(volume);
    return step + bytes;
  }
  const { To, State, EndedAt, Error: error } = volume.Operation;
  const outcome = `${State} ${agoText(EndedAt, nowMs) ?? ''}${error === '' ? '' : `: ${error}`}`;
  return `${operationName(volume.Operation)}${To === '' ? '' : ` to ${To}`}, ${outcome}`;
}

function homeText({ Home }: ClusterVolume): string {
  if (Home === undefined) return '-';
  if (Home.State === 'ready') return Home.Node;
  return `${Home.Node} (${Home.State === 'missing' ? 'no copy' : Home.State})`;
}

function standbyText({ Standby }: ClusterVolume): string {
  return Standby === undefined ? '-' : `${Standby.Node} (${standbyStateText(Standby)})`;
}

function standbyFacts(
  volume: ClusterVolume,
  nowMs: number,
): readonly (readonly [string, string])[] {
  if (volume.Standby === undefined) return [];
  const { Size, UsedPercent, Reason, FailedOverAt } = volume.Standby;
  const failover = agoText(FailedOverAt, nowMs);
  const compared = standbyCheckText(
    volume.Standby,
    agoText(volume.Standby.Check.VerifiedAt, nowMs),
  );
  const used = UsedPercent === undefined ? '' : `, ${UsedPercent}% used`;
  return [
    ['Standby', standbyText(volume) + (Reason === undefined ? '' : `: ${Reason}`)],
    ...(failover === undefined ? [] : [['Failed over', failover] as const]),
    ['Compared', compared],
    ['Reserved', `${humanBytes(Size)} on each node${used}`],
  ];
}

function otherCopiesText(copies: readonly VolumeCopyInfo[]): string {
  const texts = copies
    .filter(({ State }) => State !== 'home')
    .map(({ Node, State, Unreachable }) =>
      Unreachable === undefined ? `${Node} (${State})` : `${Node} (${State}, unreachable)`,
    )
    .concat(
      copies.flatMap(({ Node, Replaced }) =>
        Replaced ? `${Node} (replaced, ${replacedSize(Replaced)})` : [],
      ),
    );
  const rest = texts.length > namedCopies ? ` and ${texts.length - namedCopies} more` : '';
  return texts.slice(0, namedCopies).join(', ') + rest || '-';
}

export function replacedSize(contents: readonly ReplacedContentInfo[]): string {
  const bytes = replacedBytes(contents);
  return bytes === undefined ? 'size unknown' : humanBytes(bytes);
}

/** The lines after a restore or an import that has replaced data. */
export function undoHint(name: string, copies: readonly VolumeCopyInfo[]): string {
  const id = copies.find(({ State }) => State === 'home')?.Replaced?.at(-1)?.ID;
  if (id === undefined) return '';
  return `The replaced content stays until "shoal volume prune". "shoal volume restore ${shellQuote(printable(name))} --undo" brings it back.\nTo read it, run "shoal volume export ${shellQuote(printable(name))} --at ${printable(id)} replaced".\n`;
}

function copyNote({ Unreachable, Container, Activity, Kept }: VolumeCopyInfo): string {
  if (Kept !== undefined) return `${Kept.Image ? 'ext4 image' : 'directory'} ${Kept.Path}`;
  if (Unreachable !== undefined) return `as last reported: ${Unreachable}`;
  return Activity?.Text ?? (Container === undefined ? '' : `container ${Container} mounts it`);
}

function sizeText(bytes: number | undefined): string {
  return bytes === undefined ? 'unknown' : humanBytes(bytes);
}

export function agoText(time: string | undefined, nowMs: number): string | undefined {
  const atMs = parseRfc3339(time ?? '');
  return atMs === undefined ? undefined : humanAgo(atMs, nowMs);
}

function lastBackupText({ LastBackup }: ClusterVolume, nowMs: number): string {
  const ago = agoText(LastBackup?.Time, nowMs) ?? '-';
  return LastBackup?.Unavailable ? `${ago} (${LastBackup.Unavailable})` : ago;
}
