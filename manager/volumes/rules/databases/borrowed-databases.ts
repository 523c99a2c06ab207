// No plan can refuse a second server on an image's volume before the first pull, so a borrowed database is read-only by default.
import { VolumePolicy, type Mount, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import type { StoreView } from '../../../store/view.ts';
import { borrowedMounts, type BorrowedMount } from '../borrowed.ts';
import { labelledPolicy } from '../policy.ts';
import { candidatesOf } from './servers.ts';
import { directoryOf } from './writers.ts';

/** The borrowed mounts as a task gets them. `database` is set for one that was made read-only. */
export function protectedMounts(
  view: StoreView,
  spec: ServiceSpec,
): readonly (BorrowedMount & { readonly database?: string })[] {
  return borrowedMounts(view, spec).map(({ mount, lender }) => {
    const database =
      mount.readOnly || allowsSecondWriter(spec) ? undefined : serverOn(view, lender, mount);
    return database === undefined
      ? { mount, lender }
      : { mount: { ...mount, readOnly: true }, lender, database };
  });
}

/** `shoal deploy` chooses a policy only for a service with mounts of its own. */
function allowsSecondWriter(spec: ServiceSpec): boolean {
  const isDeclared = spec.volumes?.isDeclared === true || spec.task?.container?.mounts.length === 0;
  return isDeclared && labelledPolicy(spec) === VolumePolicy.volumesShared;
}

function serverOn(view: StoreView, lender: ServiceSpec, mount: Mount): string | undefined {
  return candidatesOf(view, lender).find(
    ({ database, directory }) =>
      database !== undefined && `${directory}/`.startsWith(`${directoryOf(mount)}/`),
  )?.database;
}
