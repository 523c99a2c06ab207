import { refused } from '../../../common/pure/errors.ts';
import type { Change } from '../../proposer/submit.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import {
  activeOperation,
  failOperation,
  operationKindOf,
  readVolume,
  stopsTasks,
  volumesOfOperation,
} from '../rules/changes.ts';
import { describeVolume } from '../rules/policy.ts';
import { isPastCancel } from '../../standby/rules/conversions.ts';
import { volumeRow } from '../rules/users.ts';

/** Ends the volume's move, restore or backup. A move can end at any time, and the others until they stop the tasks. */
export function cancelChange(
  view: StoreView,
  name: string,
  kind: 'move' | 'restore' | 'backup',
  wallMs: number,
): Change<readonly VolumeRow[]> {
  const row = volumeRow(view, name);
  const operation = activeOperation(volumeRow(view, name));
  const doing = {
    move: 'moving',
    restore: 'being restored',
    backup: 'in a backup that stops its tasks, and no other backup can be cancelled',
  };
  if (!row || !operation || operationKindOf(operation) !== kind)
    throw refused(`${describeVolume(name)} is not ${doing[kind]}`);
  const volumes = volumesOfOperation(view, operation.id);
  if (volumes.some(isPastCancel))
    throw refused(`it is too late to cancel: the plain copy of volume ${name} already counts`);
  if (kind === 'backup' && stopsTasks(row))
    throw refused(`the backup of volume ${name} is in its last pass, and cannot be cancelled`);
  if (kind === 'restore' && stopsTasks(row)) {
    throw refused(
      `the restore of volume ${name} is already swapping the content, and cannot be cancelled: when it has ended, run "shoal volume restore ${shellQuote(name)} --undo"`,
    );
  }
  const failure = { code: 'cancelled', error: 'it was cancelled' } as const;
  const nowMs = clusterNowMs(view, wallMs);
  return {
    reason: reasonWith(`volume ${kind} cancelled`, volumes.map(({ id }) => id).join(', ')),
    reads: volumes.flatMap(({ id }) => readVolume(view, id)),
    claims: [],
    ops: volumes.flatMap((one) => failOperation(one, failure, nowMs)),
    result: volumes,
  };
}
