import { swarmErrorCode, unplacedCode } from '../../../common/pure/cluster/older-texts.ts';
import type { TaskRow } from '../../store/rows.ts';
import { whyUnplaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { isStoppedForReboot } from './exits.ts';
import { interruptedCode } from '../../../common/pure/docker/restart-rules.ts';

/** Why a node has given a task an error. `exited` is an exit code other than 0, and `failed` is any other cause. */
type ReportedCode = 'unhealthy' | 'exited' | 'reboot' | 'failed';

/** Why the scheduler has not placed a task. `held` is a wait for a dependency or a volume. */
export type UnplacedCode = 'no-node' | 'extra-replica' | 'held';

type TaskCode = ReportedCode | 'no-address' | UnplacedCode;

/** A stop for a reboot counts as one only while the task awaits its restart. */
const byErrorCode: ReadonlyMap<string, ReportedCode> = new Map([
  ['unhealthy', 'unhealthy'],
  ['ended-unhealthy', 'unhealthy'],
  ['exited', 'exited'],
  ['not-runnable', 'failed'],
  ['reboot', 'failed'],
]);

/** The code that a node has sent; empty if this release does not know it. */
export function knownCode(errorCode: string): string {
  return byErrorCode.has(errorCode) || errorCode === interruptedCode ? errorCode : '';
}

/** The code of `task.error`; undefined if that is empty. */
export function reportedCode(task: TaskRow): ReportedCode | undefined {
  if (task.error === '') return undefined;
  if (isStoppedForReboot(task)) return 'reboot';
  return byErrorCode.get(task.errorCode) ?? swarmErrorCode(task.error) ?? 'failed';
}

/** The code of `taskError`; undefined if that is empty. Decide by the code, and only show the text. */
export function taskCode(task: TaskRow, view: StoreView): TaskCode | undefined {
  if (task.error !== '') return reportedCode(task);
  if (task.networkError !== '') return 'no-address';
  const { explanation = '', explanationCode = '' } = whyUnplaced(task, view) ?? {};
  if (explanationCode !== '') return explanationCode as UnplacedCode;
  return explanation === '' ? undefined : (unplacedCode(explanation) ?? 'held');
}
