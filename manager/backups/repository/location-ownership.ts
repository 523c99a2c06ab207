// What `volume repository set` does about a location that another cluster uses.
import { refused } from '../../../common/pure/errors.ts';
import type { BackupRepositorySpec } from '../../../proto/gen/objects.ts';
import type { SetRepositoryRequest } from '../../../proto/http/volume-backups.ts';
import { backupRepository } from '../rules/backups.ts';
import { otherOwner, ownClaim } from '../rules/location-owner.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import type { StoreView } from '../../store/view.ts';
import type { LocationGuard } from './location-guard.ts';
import { isDown } from '../../store/node-status.ts';
import { asId } from '../../../common/pure/ids.ts';

interface OwnershipParts {
  readonly view: StoreView;
  readonly nodeId: string;
  readonly guard: LocationGuard | undefined;
  /** Tests the location and its password, and returns whether a cluster has used it. */
  readonly check: (create: boolean) => Promise<boolean>;
}

/**
 * Tests the location, and returns `spec` with its owner. Another cluster's location is accepted for reading.
 * @throws ShoalError `failedPrecondition` if the request schedules backups to such a location
 */
export async function withOwner(
  parts: OwnershipParts,
  spec: BackupRepositorySpec,
  request: SetRepositoryRequest,
  signal: AbortSignal,
): Promise<BackupRepositorySpec> {
  const { view, guard, check } = parts;
  const stored = backupRepository(view)?.spec;
  // A manager whose engine hangs runs no test. A change of the schedules needs none.
  if (
    isDown(view.node(asId(parts.nodeId))) &&
    stored?.otherOwner === '' &&
    onlySchedules(stored, spec, request)
  )
    return { ...spec, takenOverAtMs: stored.takenOverAtMs };
  if (guard === undefined) {
    await check(true);
    return spec;
  }
  const wasUsed = await check(false);
  if (!wasUsed) await check(true);
  if (request.TakeOver === true)
    return { ...spec, otherOwner: '', takenOverAtMs: await guard.takeOver(spec, signal) };
  if (!wasUsed || isRehearsal(view)) return spec;
  const takenOverAtMs = stored?.location === spec.location ? stored.takenOverAtMs : 0;
  const held = await guard.holder(spec, parts.nodeId, signal);
  // A location that 0.3.0 has written holds no claim. Backups that the stored password opens have the stored owner, also after they were moved.
  const unnamed =
    stored?.masterPassword === spec.masterPassword ? stored.otherOwner : 'another cluster';
  const owner = held === undefined ? unnamed : otherOwner(ownClaim(view, takenOverAtMs), held);
  if (owner !== '' && (request.ClusterSchedule || request.Schedule))
    throw refused(
      `the location belongs to ${owner}, and two clusters would mix up their backups: choose another location, add --take-over if that cluster is gone, or leave out the schedule to only read its backups`,
    );
  return { ...spec, takenOverAtMs, otherOwner: owner };
}

function onlySchedules(
  stored: BackupRepositorySpec,
  spec: BackupRepositorySpec,
  request: SetRepositoryRequest,
): boolean {
  if (request.TakeOver === true || (request.Schedule ?? request.ClusterSchedule) === undefined)
    return false;
  return (['location', 'environment', 'masterPassword'] as const).every(
    (key) => stored[key] === spec[key],
  );
}
