// What a stack no longer needs, once no release is staged or in progress.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { fileKinds } from '../../../common/pure/docker/file-references.ts';
import { limits } from '../../../common/pure/limits.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { NetworkSpec } from '../../../proto/gen/specs.ts';
import { imageVolumesOfStack } from '../../volumes/rules/slots.ts';
import {
  keptReleases,
  managedLabel,
  oneOffsOfStack,
  putReleases,
  readReleases,
  servicesOfStack,
  stackOf,
} from '../rules/stack.ts';
import type { Draft } from '../../store/decider.ts';
import { deleteOp } from '../../store/ops.ts';
import { stackKey, type StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { removeNetworkChange } from '../../controlapi/networks/network.ts';
import { removeSecretChange } from '../../controlapi/secrets/secret.ts';
import type { Change } from '../../proposer/submit.ts';
import { fileTables } from '../plan/objects.ts';
import { heldParts, withoutHistory } from '../checkpoints/rules/held.ts';
import { keptObjectOps, objectIdsOf } from '../rollback/kept-objects.ts';
import { removeConfinedChange } from '../../images/pushed/pushed-image.ts';

/** A client can read a verdict for at least this long, also if nothing is left of the stack. */
const verdictKeptMs = 60_000;

interface StackObject {
  readonly kind: 'network' | 'secret' | 'config';
  readonly id: string;
  readonly spec: Pick<NetworkSpec, 'name' | 'labels'>;
  /** @throws ShoalError if the object is in use */
  readonly removal: (view: StoreView) => Change<void>;
}

/** The secrets, configs and networks that carry a stack's label. */
export function objectsOfStack(view: StoreView, stack: string): readonly StackObject[] {
  const isOwn = ({ spec }: Pick<StackObject, 'spec'>): boolean => stackOf(spec) === stack;
  const files = fileKinds.flatMap((kind) =>
    view
      .rows(fileTables[kind])
      .filter(isOwn)
      .map(({ id, spec }): StackObject => {
        return { kind, id, spec, removal: (now) => removeSecretChange(now, kind, id) };
      }),
  );
  const networks = view
    .networks()
    .filter((row) => isOwn(row) && !row.spec.ingress)
    .map(({ id, spec }): StackObject => {
      return { kind: 'network', id, spec, removal: (now) => removeNetworkChange(now, id) };
    });
  return [...files, ...networks];
}

/** Removes the parts of releases that are not kept, then what only they used, and at last a row that remembers nothing. */
export function nextCleanup(view: StoreView, stack: StackRow, nowMs: number): Draft | undefined {
  const draft = { reason: 'release staging', reads: [readReleases(stack)], claims: [] };
  const kept = new Set(keptReleases(stack.releases).map(({ id }) => id));
  const parts = view.rowsBy(Table.releaseParts, stackKey(stack.id));
  const held = new Set(heldParts(view, stack).map(({ spec }) => spec.releaseId));
  const old = parts
    .filter(({ spec }) => !kept.has(spec.releaseId) && !held.has(spec.releaseId))
    .slice(0, limits.deciderChunkOps);
  // The stack's removal has spared the images that its tokens had pushed for these parts.
  for (const { spec } of old) {
    if (!stack.releases.removed.some(({ id }) => id === spec.releaseId)) continue;
    const [tag = '', imageId = ''] = spec.service?.task?.container?.image.split('@') ?? [];
    const { result, ...change } = removeConfinedChange(view, tag, stack.id, imageId);
    if (result[0] && servicesOfStack(view, stack.id).length === 0)
      return { ...change, reads: [...change.reads, ...draft.reads] };
  }
  if (old.length > 0)
    return { ...draft, ops: old.map(({ id }) => deleteOp(Table.releaseParts, id)) };
  const [copying] = keptObjectOps(view, stack.id);
  if (copying) return { ...draft, ops: [copying] };
  const used = new Set(
    parts.flatMap(({ spec }) => (kept.has(spec.releaseId) ? objectIdsOf(spec.service) : [])),
  );
  for (const { id, spec, removal } of objectsOfStack(view, stack.id)) {
    if (used.has(id) || !spec.labels.has(managedLabel)) continue;
    const change = attempt(() => removal(view));
    if (isShoalError(change)) continue;
    const { reason, reads, claims, ops } = change;
    return { reason, reads: [...reads, ...draft.reads], claims, ops };
  }
  const { memory, releases } = stack;
  if (isRemovedByDocker(view, stack, nowMs))
    return {
      ...draft,
      reason: reasonAs('stackRemove', stack.id),
      ops: [putReleases(stack, withoutHistory(view, stack, nowMs))],
    };
  if (releases.preview !== undefined || releases.commands.length > 0) return undefined;
  if (memory.data?.mounts.length || held.size > 0) return undefined;
  const remembered = releases.history.length + memory.pathClasses.size + memory.volumes.length;
  if (remembered + imageVolumesOfStack(view, stack.id).length > 0) return undefined;
  // Without the row, nothing would remove the networks and secrets of a one-off.
  if (oneOffsOfStack(view, stack.id).length > 0) return undefined;
  return { ...draft, ops: [deleteOp(Table.stacks, stack.id)] };
}

/** True when `docker stack rm` has left nothing but the releases, which would keep their images for ever. */
function isRemovedByDocker(view: StoreView, stack: StackRow, nowMs: number): boolean {
  const latest = stack.releases.history.at(-1);
  if (latest === undefined || nowMs < latest.endedAtMs + verdictKeptMs) return false;
  return servicesOfStack(view, stack.id).length + objectsOfStack(view, stack.id).length === 0;
}
