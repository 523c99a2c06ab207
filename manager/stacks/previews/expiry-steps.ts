// The change sets that remove an expired preview. From the first to the last, the stack accepts no request.
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { newStackMemory, Table, type Preview } from '../../../proto/gen/objects.ts';
import type { Write } from '../../leader/leader-writer.ts';
import { onStack, rulingOn } from '../../operations/ruling.ts';
import { expiryMsOf, isVisiblePreview } from './rules/previews.ts';
import { otherOwnerOf, volumesOfStack } from '../data/rules/stack-volumes.ts';
import { putReleases, readReleases, servicesOfStack, stackOf } from '../rules/stack.ts';
import { deleteOp, homeOf, putOp } from '../../store/ops.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { isSuspended } from '../../volumes/rules/previews.ts';
import { endMaintenance } from '../../routes/maintenance.ts';
import { removeServiceChange } from '../../controlapi/services/service.ts';
import { nextCleanup } from '../release/cleanup.ts';
import { putMemory, stagingChange } from '../release/staging.ts';
import { purgeLogs } from '../../logs/rules/purge-logs.ts';

export interface PreviewState {
  readonly view: StoreView;
  readonly stack: StackRow;
  readonly preview: Preview;
}

/** Begins the removal if it is due. A preview ends without one if `docker stack deploy` has reused its name after `stack rm`. */
export function beginStep(
  { view, stack, preview }: PreviewState,
  nowMs: number,
): Write | undefined {
  const { id, releases } = stack;
  if (preview.removingSinceMs > 0 || rulingOn(view, onStack('expiry', id)).awaited[0])
    return undefined;
  const reads = [readReleases(stack)];
  if (releases.history.length === 0 && servicesOfStack(view, id).length > 0) {
    const ops = [putReleases(stack, { preview: undefined })];
    return { reason: reasonAs('previewKeep', id), reads, ops };
  }
  if (nowMs < expiryMsOf(preview)) return undefined;
  if (isSuspended(view, preview) && isVisiblePreview(view, stack)) return undefined;
  const purge = purgeLogs(view, id);
  const ops = [
    ...purge.ops,
    putMemory(stack, { volumes: volumesOfStack(view, id) }),
    putReleases(stack, {
      history: [],
      removed: [],
      preview: { ...preview, removingSinceMs: nowMs },
    }),
  ];
  return { reason: reasonAs('previewExpire', id), reads: [...reads, ...purge.reads], ops };
}

/** Removes the next service, and then the maintenance and what the releases have stored. A service from after the expiry is not the preview's. */
export function removalStep({ view, stack, preview }: PreviewState): Write | undefined {
  const service = view
    .services()
    .filter(({ createdAtMs }) => createdAtMs <= preview.removingSinceMs)
    .find(({ current }) => stackOf(current.spec) === stack.id);
  if (service) return removeServiceChange(view, service.id);
  return endMaintenance(view, stack.id) ?? nextCleanup(view, stack, view.clusterMs);
}

export function obstacleStep(
  { stack, preview }: PreviewState,
  obstacle: string,
): Write | undefined {
  if (obstacle === preview.obstacle) return undefined;
  const ops = [putReleases(stack, { preview: { ...preview, obstacle } })];
  return { ...stagingChange(ops), reads: [readReleases(stack)] };
}

/** Frees the name. The stack remembers the kept volumes that have no other owner, as after `stack rm`. */
export function lastStep({ view, stack }: PreviewState, kept: readonly string[]): Write {
  const { id, memory } = stack;
  const volumes = kept.filter((name) => otherOwnerOf(view, id, name) === undefined);
  // A remembered data path is never uploaded again, so a new stack would start without its files.
  const hasAll = volumes.length > 0 && memory.volumes.every((name) => kept.includes(name));
  const rest = { nameKey: memory.nameKey, copy: volumes.length > 0 ? memory.copy : undefined };
  const value = { ...(hasAll ? memory : newStackMemory(rest)), volumes };
  // Data that stays may need its passwords.
  const variables = volumes.length === 0 && view.row(Table.variableSets, id);
  return {
    reason:
      kept.length === 0
        ? reasonAs('stackRemove', id)
        : reasonAs('previewRemove', id, shortList(kept)),
    reads: [readReleases(stack)],
    ops: [
      putOp({ ...homeOf.stackMemory, key: id }, { kind: 'stackMemory', value }),
      putReleases(stack, { preview: undefined }),
      ...(variables ? [deleteOp(Table.variableSets, id)] : []),
    ],
  };
}
