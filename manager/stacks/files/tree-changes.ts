// The change sets of file trees and seeds.
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import {
  Facet,
  newFileTree,
  newFileTreeSpec,
  Table,
  type FileTreeSpec,
  type Seed,
} from '../../../proto/gen/objects.ts';
import { holdersOfTree, seedRefusal, treesInUse } from '../../volumes/rules/file-trees.ts';
import { createOp, deleteOp, putOp, readOf } from '../../store/ops.ts';
import { seedKey, type TreeRow } from '../../store/tables/file-trees.ts';
import type { StoreView } from '../../store/view.ts';
import type { Change } from '../../proposer/submit.ts';

/** How long an unused tree is kept after a client has asked for it. */
export const treeGraceMs = 3_600_000;
/** How long an expired tree stays, so that a service that was admitted meanwhile can revive it. */
const expiredMs = 60_000;
const maxTrees = 10_000;
const maxSeedsOfTree = 100;
const maxUploaders = 256;
const maxTreesPerSet = 100;

type Write = Pick<Change<void>, 'reads' | 'ops'>;

export interface Upload extends Pick<FileTreeSpec, 'hasSetId' | 'isFile' | 'wantedAtMs'> {
  readonly hash: string;
  readonly nodeId: string;
}

/** Records a tree that a manager has stored. `stacks` are those of the stack token that sent it. */
export function uploadChange(
  view: StoreView,
  { hash, nodeId, ...given }: Upload,
  stacks: readonly string[] = [],
): Change<void> {
  const reason = 'file tree upload';
  const row = view.row(Table.fileTrees, hash);
  const uploaders = [...new Set([...stacks, ...(row?.spec.uploaders ?? [])])].slice(
    0,
    maxUploaders,
  );
  const facts = { ...given, uploaders };
  if (row !== undefined) {
    const holders = [...otherHolders(view, row, nodeId), nodeId];
    return changeOf(reason, [rewrite(row, { ...facts, holders })]);
  }
  if (view.rows(Table.fileTrees).length >= maxTrees)
    throw new ShoalError('limitExceeded', `the cluster has ${maxTrees} file trees, the limit`);
  const value = newFileTree({ id: hash, spec: newFileTreeSpec({ ...facts, holders: [nodeId] }) });
  const reads = [readOf({ table: Table.fileTrees, key: hash, facet: Facet.row }, 0)];
  return changeOf(reason, [{ reads, ops: [createOp({ kind: 'fileTree', value })] }]);
}

/** Records that a manager has or lacks a tree. The change has no operations if the store already says so. */
export function holderChange(
  view: StoreView,
  { hash, nodeId, isHeld }: { hash: string; nodeId: string; isHeld: boolean },
): Change<void> {
  const row = view.row(Table.fileTrees, hash);
  const reason = isHeld ? 'file tree copied' : 'file tree copy lost';
  if (row === undefined || row.spec.holders.includes(nodeId) === isHeld)
    return changeOf(reason, []);
  const holders = [...otherHolders(view, row, nodeId), ...(isHeld ? [nodeId] : [])];
  return changeOf(reason, [rewrite(row, { holders })]);
}

/** Restarts the grace time of those unused trees that have less than half of it left. */
export function wantChange(
  view: StoreView,
  hashes: readonly string[],
  nowMs: number,
): Change<void> {
  const old = hashes
    .flatMap((hash) => view.row(Table.fileTrees, hash) ?? [])
    .filter(({ spec }) => spec.wantedAtMs < nowMs - treeGraceMs / 2);
  const used = old.length === 0 ? new Set<string>() : treesInUse(view);
  const unused = old.filter(({ id, spec }) => spec.wantedAtMs === 0 || !used.has(id));
  return changeOf(
    'file tree kept',
    unused.map((row) => rewrite(row, { wantedAtMs: nowMs })),
  );
}

/**
 * Removes unused trees in two steps. An expired tree is unknown to admission, so no new use can
 * race with its deletion.
 */
export function expiryChange(view: StoreView, nowMs: number): Change<void> {
  const old = view
    .rows(Table.fileTrees)
    .filter(({ spec }) => spec.wantedAtMs < nowMs - treeGraceMs);
  const used = old.length === 0 ? new Set<string>() : treesInUse(view);
  const writes = old.flatMap((row): Write[] => {
    const isExpired = row.spec.wantedAtMs === 0;
    if (used.has(row.id)) return isExpired ? [rewrite(row, { wantedAtMs: nowMs })] : [];
    if (!isExpired) return [rewrite(row, { wantedAtMs: 0 })];
    if (nowMs < row.updatedAtMs + expiredMs) return [];
    return [{ ...rewrite(row, {}), ops: [deleteOp(Table.fileTrees, row.id)] }];
  });
  return changeOf('file tree expiry', writes.slice(0, maxTreesPerSet));
}

/** Makes a tree the volume's only pending seed. */
export function seedChange(view: StoreView, hash: string, seed: Seed): Change<void> {
  const { volume } = seed;
  const row = view.row(Table.fileTrees, hash);
  if (row === undefined || row.spec.wantedAtMs === 0)
    throw new ShoalError('notFound', `the file tree ${hash} has not been uploaded`);
  if (row.spec.isFile) throw invalid(`the data for volume ${volume} must be a directory`);
  const reason = reasonAs('seed', volume);
  // A repeated request succeeds, also while the first task waits for this tree.
  if (row.spec.seeds.some((one) => one.volume === volume)) return changeOf(reason, []);
  const refusal = seedRefusal(view, volume);
  if (refusal !== '')
    throw new ShoalError('conflict', `${refusal}: data is uploaded only into an empty volume`);
  if (row.spec.seeds.length >= maxSeedsOfTree)
    throw new ShoalError('limitExceeded', `${maxSeedsOfTree} volumes already wait for this tree`);
  const write = rewrite(row, { seeds: [...row.spec.seeds, seed] });
  return changeOf(reason, [endSeedChange(view, volume), write]);
}

export function endSeedChange(view: StoreView, volume: string): Change<void> {
  const without = (row: TreeRow): Write =>
    rewrite(row, { seeds: row.spec.seeds.filter((seed) => seed.volume !== volume) });
  return changeOf(
    reasonAs('seedEnd', volume),
    view.rowsBy(Table.fileTrees, seedKey(volume)).map(without),
  );
}

function otherHolders(view: StoreView, row: TreeRow, nodeId: string): readonly string[] {
  return holdersOfTree(view, row)
    .map(({ id }) => id)
    .filter((id) => id !== nodeId);
}

function rewrite(row: TreeRow, fields: Partial<FileTreeSpec>): Write {
  const facet = { table: Table.fileTrees, key: row.id, facet: Facet.spec };
  return {
    reads: [readOf(facet, row.specVersion)],
    ops: [putOp(facet, { kind: 'fileTreeSpec', value: { ...row.spec, ...fields } })],
  };
}

function changeOf(reason: string, writes: readonly Write[]): Change<void> {
  const reads = writes.flatMap((one) => one.reads);
  const ops = writes.flatMap((one) => one.ops);
  return { reason, reads, claims: [], ops, result: undefined };
}
