import { asId } from '../../../common/pure/ids.ts';
import {
  VolumeOperationState,
  newCheckpointCopy,
  newKeptData,
} from '../../../proto/gen/objects.ts';
import { restoreOps } from '../../backups/volume-restore/restore-plan.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { readVolume, begunOperation } from '../../volumes/rules/changes.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { deadlineOf } from './rules/deadline.ts';
import { memoryDraft } from './data-steps.ts';
import type { Scope } from './steps.ts';
import { nameChecksum } from '../../../common/pure/text/name-checksum.ts';
import { type Stage, fatal, unfinished } from './stages.ts';

/** Holds the first step of `--data-from` until each volume is restored from a new checkpoint or from kept data, one at a time. */
export function fillCopy({ view, stack, release, nowMs }: Scope): ReturnType<Stage> {
  const { copy } = stack.memory;
  const { checkpoint } = release;
  if (!copy?.unfilled.size || (checkpoint ?? copy.kept[0]) === undefined) return [];
  for (const [name, from] of copy.unfilled) {
    const row = volumeRow(view, name);
    const id = release.id + nameChecksum(name);
    const because = (why: string): string => `${from} was not copied to ${name}: ${why}`;
    if (begunOperation(row) !== undefined)
      return unfinished(
        because('the release has reached its --timeout; see "shoal status"'),
        deadlineOf(view, release, [], nowMs).atMs(),
      );
    const ended = row?.operation?.id === id ? row.operation : undefined;
    if (ended?.state === VolumeOperationState.operationDone) continue;
    const taken = checkpoint?.volumes.find((one) => one.name === from);
    const { nodeId, checkpointId, replacedId, snapshot, replay } =
      copy.kept.find((one) => one.name === from) ??
      newKeptData({ nodeId: taken?.nodeId ?? '', checkpointId: checkpoint?.id ?? '' });
    const node = view.node(asId(nodeId));
    if (ended !== undefined || node === undefined || (row && !row.operation?.source))
      return fatal(because(ended?.error ?? 'one has changed since the plan'));
    const source = newCheckpointCopy({ id: checkpointId, name: from });
    const fields = {
      id,
      source,
      stack: stack.id,
      snapshot,
      replay,
      replacedId,
      startedAtMs: nowMs,
    };
    // No slot knows an image's volume yet, and `stack rm --volumes` must find it.
    const draft = memoryDraft(stack, { volumes: [...new Set([...stack.memory.volumes, name])] });
    const ops = [...draft.ops, ...restoreOps(view, { name, node, isInPlace: true }, fields)];
    const reason = reasonWith('volume restore', `${name} from ${from}`);
    return { ...draft, reason, reads: [...draft.reads, ...readVolume(view, name)], ops };
  }
  return memoryDraft(stack, { copy: { ...copy, unfilled: new Map(), kept: [] } });
}
