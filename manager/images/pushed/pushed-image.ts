import { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { newImageHolder, type ImageHolder } from '../../../proto/gen/images.ts';
import {
  Facet,
  newPushedImage,
  newPushedImageSpec,
  NodeState,
  Table,
  type ImageVersion,
} from '../../../proto/gen/objects.ts';
import { createOp, deleteOp, giveBack, putOp, readOf, take } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import { imageIdKey, tagKey, type PushedImageRow } from '../../store/tables/pushed-images.ts';
import type { StoreView } from '../../store/view.ts';
import { imageUsers } from './rules/image-users.ts';
import { versionsWithId } from '../../backups/cluster/rules/contents.ts';
import type { Change } from '../../proposer/submit.ts';
import { heldParts } from '../../stacks/checkpoints/rules/held.ts';

/** Pushed tags of a cluster. */
const maxPushedTags = 1000;
/** Versions of a pushed tag that are kept besides those that a service uses. */
const maxPushedVersions = 3;
/** Keys of one version. Inputs that a build does not read give the same image another key. */
const maxBuildKeys = 8;

const claimSpace = 'image-tag';

export interface NewVersion {
  /** The id of the row, if the tag is new. */
  readonly id: string;
  readonly tag: string;
  readonly version: ImageVersion;
  /** Forgets no version, for a caller that does not remove copies. */
  readonly keepsAll?: boolean;
}

/** Makes a version the tag's newest, and forgets old versions that no service needs. The result lists their image ids. */
export function pushChange(view: StoreView, pushed: NewVersion): Change<readonly string[]> {
  const { id, tag } = pushed;
  const { imageId } = pushed.version;
  const known = holdersOf(view, imageId).map(({ nodeId }) => nodeId);
  const holders = [...new Set([...pushed.version.holders, ...known])];
  const [row] = view.rowsBy(Table.pushedImages, tagKey(tag));
  const [version, ...older] = withNewest(row?.spec.versions ?? [], { ...pushed.version, holders });
  const isSame = row?.spec.versions[0]?.imageId === imageId;
  const reason = reasonAs(isSame ? 'sameImage' : 'imagePush', tag);
  const change = { reason, reads: [], claims: [], needsFreshView: true };
  if (row === undefined) {
    if (view.claimCount(claimSpace) >= maxPushedTags) {
      throw new ShoalError(
        'limitExceeded',
        `the cluster has ${maxPushedTags} pushed tags, which is the limit: remove one first`,
      );
    }
    const spec = newPushedImageSpec({ tag, versions: [version] });
    const ops = [createOp({ kind: 'pushedImage', value: newPushedImage({ id, spec }) })];
    return { ...change, claims: [take(claimSpace, tag, id)], ops, result: [] };
  }
  const users = imageUsers(view);
  const all = [version, ...older];
  const surplus = all
    .filter((each) => hasSameOwner(each, version))
    .slice(pushed.keepsAll === true ? all.length : maxPushedVersions);
  const kept = all.filter((each) => !surplus.includes(each) || users.has(`${tag}@${each.imageId}`));
  const result = all.filter((each) => !kept.includes(each)).map((each) => each.imageId);
  return { ...change, ...rewrite(row, kept), result };
}

/** Puts a version first. It keeps the keys that it had, and takes its new ones from the images of earlier builds. */
function withNewest(
  versions: readonly ImageVersion[],
  newest: ImageVersion,
): readonly [ImageVersion, ...ImageVersion[]] {
  const same = versions.find((old) => old.imageId === newest.imageId && hasSameOwner(old, newest));
  const buildKeys = [...new Set([...newest.buildKeys, ...(same?.buildKeys ?? [])])].slice(
    0,
    maxBuildKeys,
  );
  const superseded = (old: ImageVersion): ImageVersion =>
    old.stack === newest.stack && (old.isConfined || !newest.isConfined)
      ? { ...old, buildKeys: old.buildKeys.filter((key) => !newest.buildKeys.includes(key)) }
      : old;
  return [{ ...newest, buildKeys }, ...versions.filter((old) => old !== same).map(superseded)];
}

/** A stack token's push never displaces a version that is not its stack's own. */
function hasSameOwner(one: ImageVersion, other: ImageVersion): boolean {
  return one.stack === other.stack && one.isConfined === other.isConfined;
}

/** Removes the versions of a tag that stack tokens have pushed for a stack, or `only` one, unless a data rollback needs them. The result lists their image ids. */
export function removeConfinedChange(
  view: StoreView,
  tag: string,
  stack: string,
  only?: string,
): Change<readonly string[]> {
  const [row] = view.rowsBy(Table.pushedImages, tagKey(tag));
  const { versions = [] } = row?.spec ?? {};
  const owner = view.row(Table.stacks, stack);
  const held = (owner ? heldParts(view, owner) : []).map(
    ({ spec }) => spec.service?.task?.container?.image,
  );
  const gone = versions
    .filter((one) => one.isConfined && one.stack === stack && (only ?? one.imageId) === one.imageId)
    .filter(({ imageId }) => !held.includes(`${tag}@${imageId}`));
  const kept = versions.filter((one) => !gone.includes(one));
  const result = gone.map(({ imageId }) => imageId);
  const change = { reason: reasonAs('imageRemove', tag), reads: [], claims: [], ops: [], result };
  if (row === undefined) return change;
  const write = { ...change, ...rewrite(row, kept) };
  if (kept.length > 0) return write;
  return {
    ...write,
    claims: [giveBack(claimSpace, tag, row.id)],
    ops: [deleteOp(Table.pushedImages, row.id)],
  };
}

/** Removes a tag. The result lists the image ids of its versions. */
export function removeImageChange(view: StoreView, tag: string): Change<readonly string[]> {
  const [row] = view.rowsBy(Table.pushedImages, tagKey(tag));
  if (row === undefined) throw new ShoalError('notFound', `${tag} is not a pushed image`);
  const ids = row.spec.versions.map(({ imageId }) => imageId);
  const users = imageUsers(view, { withRemoved: false });
  const names = new Set(ids.flatMap((imageId) => users.get(`${tag}@${imageId}`) ?? []));
  if (names.size > 0) {
    throw new ShoalError(
      'conflict',
      `these services run ${tag} or can roll back to it: ${[...names].join(', ')}`,
    );
  }
  return {
    reason: reasonAs('imageRemove', tag),
    reads: [readOf({ table: Table.pushedImages, key: row.id, facet: Facet.row }, row.rowVersion)],
    claims: [giveBack(claimSpace, tag, row.id)],
    ops: [deleteOp(Table.pushedImages, row.id)],
    result: ids,
    needsFreshView: true,
  };
}

export interface Holding {
  readonly nodeId: string;
  readonly imageId: string;
  readonly held: boolean;
}

/** Records that a node has or lacks an image. The change has no operations if the store already says so. */
export function holdingChange(view: StoreView, { nodeId, imageId, held }: Holding): Change<void> {
  const isOutdated = (version: ImageVersion): boolean =>
    version.imageId === imageId && version.holders.includes(nodeId) !== held;
  const updated = (version: ImageVersion): ImageVersion => {
    if (!isOutdated(version)) return version;
    const others = version.holders.filter((id) => id !== nodeId && view.node(asId(id)));
    return { ...version, holders: held ? [...others, nodeId] : others };
  };
  const writes = view
    .rowsBy(Table.pushedImages, imageIdKey(imageId))
    .filter(({ spec }) => spec.versions.some(isOutdated))
    .map((row) => rewrite(row, row.spec.versions.map(updated)));
  return {
    reason: held ? 'image copied' : 'image copy lost',
    reads: writes.flatMap(({ reads }) => reads),
    claims: [],
    ops: writes.flatMap(({ ops }) => ops),
    result: undefined,
  };
}

/** The nodes of the cluster that hold an image, under any tag. */
export function holdersOf(view: StoreView, imageId: string): readonly ImageHolder[] {
  const ids = new Set(versionsWithId(view, imageId).flatMap(({ holders }) => holders));
  return [...ids].flatMap((id) => view.node(asId(id)) ?? []).map(holderOf);
}

export function holderOf({ id, status }: NodeRow): ImageHolder {
  const hostname = status.description?.hostname || id;
  return newImageHolder({ nodeId: id, hostname, down: status.state === NodeState.nodeDown });
}

export function rewrite(
  row: PushedImageRow,
  versions: readonly ImageVersion[],
): Pick<Change<void>, 'reads' | 'ops'> {
  const facet = { table: Table.pushedImages, key: row.id, facet: Facet.spec };
  return {
    reads: [readOf(facet, row.specVersion)],
    ops: [putOp(facet, { kind: 'pushedImageSpec', value: { ...row.spec, versions } })],
  };
}
