import type { TaskRow } from '../../../manager/store/rows.ts';
import type { VolumeRow } from '../../../manager/store/tables/volumes.ts';
import { VolumeOperationState, DataPhase } from '../../../proto/gen/objects.ts';
import { homedVolumes, mountedVolumes } from '../volumes/services.ts';
import { activeRelease, stackOf } from '../../../manager/stacks/rules/stack.ts';
import type { StackRow } from '../../../manager/store/tables/stacks.ts';

/** True if a placed task must stop because an operation needs its copy at rest, or its home is another node. */
export function isDisplaced(task: TaskRow, volumes: ReadonlyMap<string, VolumeRow>): boolean {
  const ofSlot = `${task.revision.spec.name}.${task.slot}_`;
  const ofImage = [...volumes.keys()].filter((name) => name.startsWith(ofSlot));
  return [...mountedVolumes(task), ...ofImage].some((name) => {
    const { home, operation } = volumes.get(name) ?? {};
    return home?.nodeId === task.nodeId
      ? operation?.state === VolumeOperationState.operationStopping
      : home !== undefined && [...homedVolumes(task), ...ofImage].includes(name);
  });
}

/** True while a data rollback stops all tasks of the task's stack. */
export function isRolledBack(task: TaskRow, stacks: ReadonlyMap<string, StackRow>): boolean {
  const release = activeRelease(stacks.get(stackOf(task.revision.spec)));
  return release?.data?.phase === DataPhase.dataStopping;
}
