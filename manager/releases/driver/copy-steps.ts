import { asId } from '../../../common/pure/ids.ts';
import { VolumeOperationState, newCheckpointCopy } from '../../../proto/gen/objects.ts';
import { restoreOps } from '../../controlapi/volumes/restore-plan.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { Draft } from '../../store/decider.ts';
import { activeOperation, readVolume } from '../../volumes/rules/changes.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { deadlineOf } from '../deadline.ts';
import { afterFailure, faultWith } from '../progress.ts';
import { verdictDraft } from '../verdict.ts';
import { memoryDraft } from './data-steps.ts';
import type { Scope } from './steps.ts';
import { nameChecksum } from '../../../common/pure/name-checksum.ts';

const pollMs = 200;

/** Holds the first step of `--data-from` until each volume is restored from the source's checkpoint, one at a time. */
export function fillCopy({ view, stack, release, nowMs }: Scope): Draft | number | undefined {
  const [{ copy }, { checkpoint }] = [stack.memory, release];
  if (!copy?.unfilled.size || checkpoint === undefined) return undefined;
  for (const [name, from] of copy.unfilled) {
    const [row, id] = [volumeRow(view, name), release.id + nameChecksum(name)];
    const fail = (why: string): Draft => {
      const fault = faultWith('', `${from} was not copied to ${name}: ${why}`);
      return verdictDraft(stack, afterFailure(release, fault, nowMs));
    };
    if (activeOperation(row) !== undefined)
      return nowMs < deadlineOf(view, release, [], nowMs).atMs()
        ? nowMs + pollMs
        : fail('the release has reached its --timeout; see "shoal status"');
    const ended = row?.operation?.id === id ? row.operation : undefined;
    if (ended?.state === VolumeOperationState.operationDone) continue;
    const node = view.node(asId(checkpoint.volumes.find((one) => one.name === from)?.nodeId ?? ''));
    if (ended !== undefined || node === undefined || (row && !row.operation?.source))
      return fail(ended?.error ?? 'one has changed since the plan');
    const source = newCheckpointCopy({ id: checkpoint.id, name: from });
    const fields = { id, source, stack: stack.id, snapshot: '', startedAtMs: nowMs };
    // No slot knows an image's volume yet, and `stack rm --volumes` must find it.
    const draft = memoryDraft(stack, { volumes: [...new Set([...stack.memory.volumes, name])] });
    const ops = [...draft.ops, ...restoreOps(view, { name, node, isInPlace: true }, fields)];
    const reason = reasonWith('volume restore', `${name} from ${from}`);
    return { ...draft, reason, reads: [...draft.reads, ...readVolume(view, name)], ops };
  }
  return memoryDraft(stack, { copy: { ...copy, unfilled: new Map() } });
}
