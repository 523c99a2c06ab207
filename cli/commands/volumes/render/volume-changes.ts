import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import {
  isOperating,
  keepOffText,
  type HomeChange,
  type ListedCopy,
  type VolumeCopyInfo,
  type VolumeRemoval,
} from '../../../../proto/http/volumes.ts';
import { agoText, replacedSize } from './volumes.ts';

const lossTexts = {
  down: 'is down',
  removed: 'was removed',
  missing: 'has no copy',
  outdated: 'has an outdated copy',
} as const;

/** Such as `1.5GiB, last changed 2 hours ago`. */
export function copyFacts(
  { Empty, Size, ChangedAt, Unreachable }: Omit<VolumeCopyInfo, 'State'>,
  nowMs: number,
): string {
  if (Empty) return 'empty';
  if (Size === undefined)
    return `size unknown${Unreachable === undefined ? '' : `, ${Unreachable}`}`;
  return `${humanBytes(Size)}, last changed ${agoText(ChangedAt, nowMs) ?? 'at an unknown time'}`;
}

/** Such as `pgdata on n1 (stale, 1.5GiB, last changed 2 hours ago)`, and the reason if there is one. */
export function copyLine(copy: ListedCopy, nowMs: number): string {
  const facts = copyFacts({ ...copy, Unreachable: undefined }, nowMs);
  const reason = copy.Reason === undefined ? '' : `: ${copy.Reason}`;
  const { Volume, Node, State, Replaced } = copy;
  if (State === 'replaced')
    return `what restores have replaced in ${Volume} on ${Node} (${facts})${reason}`;
  const more = Replaced ? ` and what restores have replaced in it (${replacedSize(Replaced)})` : '';
  const path = copy.Kept?.Path ? ` in ${copy.Kept.Path}` : '';
  return `${Volume} on ${Node}${path} (${State}, ${facts})${more}${reason}`;
}

export function keptLines(kept: readonly ListedCopy[], nowMs: number): readonly string[] {
  return section(
    'This keeps:',
    kept.map((copy) => copyLine(copy, nowMs)),
  );
}

/** What `volume rm` is about to do. */
export function removalConsequences(
  { Volume: { Name, Home }, Removed, Kept }: VolumeRemoval,
  { isWhole, nowMs }: { readonly isWhole: boolean; readonly nowMs: number },
): readonly string[] {
  if (Name.startsWith('/')) {
    const what = isWhole ? 'the home' : `the copy on ${Removed[0]?.Node ?? ''}`;
    return [`Shoal forgets ${what} of ${Name}. No file is deleted.`];
  }
  const lines = [
    ...section(
      'This deletes:',
      Removed.map((copy) => copyLine(copy, nowMs)),
    ),
    ...keptLines(Kept, nowMs),
  ];
  if (Home !== undefined && Home.State !== 'ready') {
    const effect = isWhole ? 'Shoal forgets it' : 'This copy may be the only way to recover it';
    lines.unshift(`The home of ${Name}, ${Home.Node}, ${lossTexts[Home.State]}. ${effect}.`);
  }
  if (Kept.length > 0) lines.push(`A service that mounts ${Name} later may adopt a kept copy.`);
  return lines;
}

/** What `volume adopt` or `volume recover` is about to do, with the age of the data that will count. */
export function homeConsequences(
  { Volume: volume, NodeID, Node, With = [], Tied, Shipped, Standby }: HomeChange,
  { from, nowMs }: { readonly from: 'stale' | 'empty' | undefined; readonly nowMs: number },
): readonly string[] {
  const { Name, Home, Copies, Services, Operation } = volume;
  const chosen = Copies.find((copy) => copy.NodeID === NodeID);
  const twinId = Standby?.HasCopy === true ? Standby.NodeID : undefined;
  const others = Copies.filter(
    (copy) => copy !== chosen && copy.NodeID !== twinId && copy.State !== 'partial',
  ).map((copy) => {
    const newer = changedMs(copy) > changedMs(chosen) ? ': newer than the chosen copy' : '';
    return `${copy.Node} (${copy.State}, ${copyFacts(copy, nowMs)})${newer}`;
  });
  const alsoGivenUp = With.flatMap((other) =>
    other.Copies.filter((copy) => copy.NodeID !== NodeID).map((copy) =>
      copyLine({ ...copy, Volume: other.Name }, nowMs),
    ),
  );
  const lines = [
    ...lostHomeLines(volume),
    from === 'empty' || chosen === undefined
      ? freshStart(Name, Node, Shipped)
      : `${Name} continues with the copy on ${Node} (${copyFacts(chosen, nowMs)}).`,
    ...With.flatMap((other) =>
      other.Copies.filter((copy) => copy.NodeID === NodeID).map(
        (copy) =>
          `The same tasks use ${other.Name}, which also continues with its copy on ${Node} (${copyFacts(copy, nowMs)}).`,
      ),
    ),
    chosen?.State === 'stale' &&
      from !== 'empty' &&
      'Every write since that copy was left behind is given up.',
    Standby &&
      (Standby.HasCopy
        ? `${Standby.Node} has the other copy of that standby. The newer of the two counts, and updates the other.`
        : `${Standby.Node} gets a new standby. Any write that only another copy has is given up.`),
    volume.Standby &&
      !Standby &&
      'The standby is given up. What is left of its two copies is kept as diverged.',
    ...section('These copies are given up, but not deleted:', [...others, ...alsoGivenUp]),
    isOperating(volume) && `The running ${Operation?.Kind ?? ''} is cancelled.`,
    Services.length > 0 && Home?.NodeID !== NodeID && `Affected services: ${Services.join(', ')}.`,
    Tied.length > 0 && `The tasks wait until ${Node} is also the home of ${Tied.join(', ')}.`,
  ];
  return lines.filter((line) => typeof line === 'string');
}

function lostHomeLines({ Name, Home }: HomeChange['Volume']): readonly string[] {
  if (Home === undefined || Home.State === 'ready') return [];
  const line = `The home of ${Name}, ${Home.Node}, ${lossTexts[Home.State]}.`;
  return Home.State === 'down' || Home.State === 'removed'
    ? [line, keepOffText(Home.Node)]
    : [line];
}

function freshStart(name: string, node: string, shipped: HomeChange['Shipped']): string {
  if (shipped === undefined)
    return `${name} starts EMPTY on ${node}. The services see none of its data.`;
  const loss =
    shipped === 'only'
      ? 'The old copy held nothing else when its node last reported.'
      : 'The services see NOTHING that containers wrote to it.';
  return `${name} starts on ${node} with the files that the deploy shipped. ${loss}`;
}

/** NaN if unknown, so that every comparison is false. */
function changedMs(copy: VolumeCopyInfo | undefined): number {
  return (copy?.Empty === false ? parseRfc3339(copy.ChangedAt ?? '') : undefined) ?? Number.NaN;
}

function section(heading: string, items: readonly string[]): readonly string[] {
  return items.length === 0 ? [] : [heading, ...items.map((item) => `  ${item}`)];
}
