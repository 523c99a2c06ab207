// Finds what `--data-from STACK --at ID` or `--at TIME` reads for each of the stack's volumes.
import { checkpointNumber } from '../../../common/pure/backups/kept-id.ts';
import { replacedAtMs } from '../../../common/pure/backups/replaced-content.ts';
import { hasIdPrefix } from '../../../common/pure/backups/snapshot-id.ts';
import { invalid, refused, ShoalError } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { newKeptData, Table } from '../../../proto/gen/objects.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import { listSnapshots } from '../../backups/repository/node-jobs.ts';
import { isExtraDump } from '../../backups/rules/backup-method.ts';
import { snapshotOfSet, wholeSnapshots } from '../../backups/rules/snapshot-sets.ts';
import * as local from '../../backups/volumes/kept-data.ts';
import { snapshotText } from '../../backups/volumes/shrunk-snapshot.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { hasFeature } from '../../store/levels.ts';
import { compareText } from '../../store/order.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { surveyVolumes } from '../../volumes/api/survey.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { checkpointScope } from '../checkpoints/rules/scope.ts';
import { allReleases } from '../rules/stack.ts';
import { copyOf } from '../rules/stack-copy.ts';
import { replayedSource, type CopySource } from './copy-moment.ts';

interface SnapshotList {
  readonly name: string;
  readonly nodeId: string;
  readonly snapshots: readonly BackupSnapshot[];
}

/** A deploy without `--data-from` repeats the request of a copy that has failed. */
export function copyRequest(
  view: StoreView,
  stack: string,
  { dataFrom, dataAt = '' }: Project,
): { readonly from: string; readonly at: string } {
  const old = copyOf(view, stack);
  return dataFrom
    ? { from: dataFrom, at: dataAt }
    : { from: old?.sources[0] ?? '', at: old?.at ?? '' };
}

/** Undefined unless the deploy is to copy kept data. */
export async function findCopySources(
  parts: ControlParts,
  { role, scope, signal }: RequestContext,
  stack: string,
  project: Project,
): Promise<readonly CopySource[] | undefined> {
  const { view } = parts.proposer;
  const { from, at } = copyRequest(view, stack, project);
  if (at === '' || project.oneOff || copyOf(view, stack)?.unfilled.size === 0) return undefined;
  // Kept data has what was deleted since, which only an admin can export or restore.
  if (role !== 'admin' || scope !== undefined)
    throw new ShoalError('permissionDenied', `a copy of ${from} at ${at} needs the admin role`);
  if (!hasFeature(view, 'keptData'))
    throw refused('--at needs a newer Shoal on every manager: run "shoal cluster upgrade"');
  const row = view.row(Table.stacks, from);
  const command = `shoal deploy ${stack} --data-from ${from}`;
  let found: readonly CopySource[] | undefined;
  if (checkpointNumber(at)) found = row && checkpointSources(row, at);
  else if (replacedAtMs(at)) found = row && (await replacedSources(parts, row, at, signal));
  else found = row && (await backupSources(parts, row, { at, command }, signal));
  if (!found?.length)
    throw new ShoalError(
      'notFound',
      `${from} has no data at ${at}: see "shoal stack history ${from}", "shoal volume inspect" and "shoal volume snapshots"`,
    );
  for (const one of found) local.keptNode(view, one);
  return found;
}

function checkpointSources(stack: StackRow, at: string): readonly CopySource[] {
  return local.checkpointCopies(stack, at).map((one) => ({ ...one, text: `checkpoint ${at}` }));
}

/** A volume that was not replaced then has what it had at its next restore, or else what it has now. */
async function replacedSources(
  parts: ControlParts,
  stack: StackRow,
  at: string,
  signal: AbortSignal,
): Promise<readonly CopySource[]> {
  const { volumes } = checkpointScope(parts.proposer.view, stack.id);
  const rollback = allReleases(stack.releases).find(({ data }) => data?.keepAs === at)?.data;
  const swapped = rollback?.volumes.map(({ name }) => name) ?? [];
  const names = [...new Set([...swapped, ...volumes.map(({ name }) => name)])];
  const all = (await surveyVolumes(parts, { names, measure: false }, signal))
    .flatMap(local.replacedCopies)
    .map((one) => ({ ...one, text: `replaced content ${one.replacedId}` }))
    .toSorted((left, right) => compareText(left.replacedId, right.replacedId));
  if (!all.some(({ replacedId }) => replacedId === at)) return [];
  const sinceMs = replacedAtMs(at) ?? 0;
  return names.map((name) => {
    const own = all.filter((one) => one.name === name);
    const exact = own.find(({ replacedId }) => replacedId === at);
    if (exact === undefined && swapped.includes(name))
      throw refused(`no available node has the replaced content ${at} of volume ${name}`);
    const next = own.find(({ replacedId }) => (replacedAtMs(replacedId) ?? 0) >= sinceMs);
    const nodeId = volumes.find((one) => one.name === name)?.nodeId ?? '';
    return exact ?? next ?? newKeptData({ name, nodeId });
  });
}

/** With a time or `latest`, a database goes on from its snapshot through its log. */
async function backupSources(
  parts: ControlParts,
  stack: StackRow,
  { at, command }: { readonly at: string; readonly command: string },
  signal: AbortSignal,
): Promise<readonly CopySource[]> {
  const { volumes } = checkpointScope(parts.proposer.view, stack.id);
  const lists = await Promise.all(
    volumes.map(async ({ name }) => {
      const node = local.repositoryReader(parts, name);
      const all = await listSnapshots(parts, { node, name }, signal);
      return { name, nodeId: node.id, snapshots: all.filter((one) => !isExtraDump(one)) };
    }),
  );
  const atMs = parseRfc3339(at) ?? 0;
  const replayed = (source: CopySource): Promise<CopySource> =>
    replayedSource(parts, source, { atMs, command }, signal);
  if (atMs === 0) {
    const isBase = ({ snapshot }: CopySource): boolean =>
      lists.some(({ snapshots }) => snapshots.some(({ id, base }) => base && id === snapshot));
    return await Promise.all(
      snapshotSources(lists, at).map(async (one) =>
        at === 'latest' && isBase(one) ? await replayed(one) : one,
      ),
    );
  }
  const earlier = lists.map((one) => ({
    ...one,
    snapshots: one.snapshots.filter(({ timeMs }) => timeMs <= atMs),
  }));
  const hasLog = ({ name, snapshots }: SnapshotList): boolean =>
    (snapshots.at(-1)?.base ?? volumeRow(parts.proposer.view, name)?.backups?.log) !== undefined;
  const databases = earlier.filter(hasLog).map(({ name, nodeId }) => newKeptData({ name, nodeId }));
  const others = earlier.filter((one) => !hasLog(one));
  return [...(await Promise.all(databases.map(replayed))), ...snapshotSources(others, 'latest')];
}

function snapshotSources(lists: readonly SnapshotList[], at: string): readonly CopySource[] {
  const byName = new Map(lists.map(({ name, snapshots }) => [name, snapshots]));
  const whole = (all: readonly BackupSnapshot[]): readonly BackupSnapshot[] =>
    wholeSnapshots(all, (other) => byName.get(other));
  const named = lists.flatMap(({ snapshots }) =>
    at === 'latest' ? whole(snapshots).slice(-1) : snapshots.filter((one) => hasIdPrefix(one, at)),
  );
  if (at !== 'latest' && named.length > 1)
    throw invalid(`several snapshots start with ${at}: give more digits`);
  const chosen = named.toSorted((left, right) => left.timeMs - right.timeMs).at(-1);
  if (chosen === undefined) return [];
  const picked = new Map<string, BackupSnapshot>();
  const pick = (name: string, own: BackupSnapshot | undefined): void => {
    if (own === undefined || picked.has(name)) return;
    picked.set(name, own);
    for (const other of own.partners.filter((one) => byName.has(one))) {
      const partner = snapshotOfSet(byName.get(other) ?? [], own);
      if (partner === undefined)
        throw refused(
          `snapshot ${snapshotText(own)} of ${name} needs ${other} from the same moment, which the backups lack: choose another from "shoal volume snapshots ${shellQuote(name)}"`,
        );
      pick(other, partner);
    }
  };
  const isEarlier = ({ timeMs }: BackupSnapshot): boolean => timeMs <= chosen.timeMs;
  for (const [name, all] of byName) if (all.includes(chosen)) pick(name, chosen);
  for (const [name, all] of byName)
    pick(name, snapshotOfSet(whole(all), chosen) ?? whole(all).findLast(isEarlier));
  return lists.flatMap(({ snapshots, ...place }) => {
    const own = picked.get(place.name);
    if (own === undefined) return [];
    const isTogether = own === chosen || own === snapshotOfSet(snapshots, chosen);
    const text = `${isTogether ? '' : 'its earlier '}snapshot ${snapshotText(own)}`;
    const source = newKeptData({ ...place, snapshot: own.id });
    return { ...source, text, isDump: own.fileName !== '', image: own.base?.image };
  });
}
