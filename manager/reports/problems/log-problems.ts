// Databases that ask for `shoal.backup.rewind`, and cannot be restored to the present.
import { rewindLabel } from '../../../common/pure/labels/labels.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import { backupRepository } from '../../backups/rules/backups.ts';
import { behindMs } from '../../backups/rules/log-state.ts';
import { rewindSlots, rewindTargets } from '../../backups/rules/rewind.ts';
import { isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';

export function logProblems(view: StoreView, nowMs: number): readonly VolumeProblem[] {
  const shipped = new Set(rewindTargets(view).map(({ volume }) => volume.id));
  return rewindSlots(view).flatMap((slot): VolumeProblem | [] => {
    const { name } = slot.service.current.spec;
    const Volume = 'volume' in slot ? slot.volume.id : '';
    const about = { Kind: 'backup-log-behind', Volume, Services: [name] } as const;
    const Message = `the log of ${name} is not backed up`;
    if (backupRepository(view) === undefined)
      return {
        ...about,
        Message: `${Message}: the cluster has no backup location`,
        Remedy: 'run "shoal volume repository set LOCATION"',
      };
    if (!('volume' in slot)) {
      const tasks = view.tasksOfService(slot.service.id);
      if (!tasks.some((task) => isUp(task) && nowMs - task.createdAtMs > behindMs)) return [];
      return {
        ...about,
        Message: `${Message}: none of its volumes with a home holds PostgreSQL`,
        Remedy: `mount a volume at its data directory, or remove ${rewindLabel}`,
      };
    }
    const problem = slot.volume.backups?.log?.problem;
    if (!problem || !shipped.has(Volume)) return [];
    return {
      ...about,
      Message: `the log of ${describeVolume(Volume)} is not backed up: ${problem}`,
      Remedy: `remove the cause, and Shoal continues by itself. "shoal volume snapshots ${shellQuote(Volume)}" shows what can be restored`,
    };
  });
}
