// What the repository's default schedule and retention do to the volumes.
import { limits } from '../../../common/pure/limits.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import type { DefaultSchedule } from '../../../proto/http/volume-backups.ts';
import { expectsStop } from '../rules/automatic-stop.ts';
import { backupCoverage, exclusions } from '../rules/backup-coverage.ts';
import {
  sourceKey,
  backupRepository,
  backupSources,
  defaultRetention,
  hasOwnRetention,
  promisedRetention,
  storedBackups,
} from '../rules/backups.ts';
import { formatRetention, lowersRetention, parseRetention } from '../rules/retention.ts';
import { compareText } from '../../store/order.ts';
import type { StoreView } from '../../store/view.ts';

/** Undefined without a default schedule. */
export function defaultScheduleView(view: StoreView): DefaultSchedule | undefined {
  const spec = backupRepository(view)?.spec;
  if (!spec?.defaultSchedule) return undefined;
  const Volumes = backupCoverage(view)
    .filter(({ isOwn }) => !isOwn)
    .map(({ volume, mode, services, exclusion }) => ({
      Name: volume.id,
      Mode: mode === 'pause' && expectsStop(view, volume) ? 'stop' : mode,
      Services: services.map(({ current }) => current.spec.name).toSorted(),
      LeftOut: exclusion && exclusions[exclusion],
    }))
    .toSorted((left, right) => compareText(left.Name, right.Name));
  return {
    Schedule: spec.defaultSchedule,
    Keep: formatRetention(defaultRetention(view)),
    ClusterSchedule: spec.clusterSchedule,
    Volumes,
  };
}

/**
 * Lowers the stored retention of the volumes that follow the default, and returns a warning that
 * names them. A volume keeps the limits that a former label has promised.
 */
export function lowerToDefault(
  view: StoreView,
  given: string = '',
): { readonly reads: readonly Read[]; readonly ops: readonly Op[]; readonly warnings: string[] } {
  const next = parseRetention(given) ?? 'all';
  const keep = formatRetention(next);
  const former = ['all', formatRetention(defaultRetention(view))];
  const sources = backupSources(view);
  const all = backupCoverage(view).flatMap(({ volume, exclusion }) => {
    const promised = promisedRetention(volume);
    if (!promised || exclusion || sources.get(sourceKey(volume.id))?.some(hasOwnRetention))
      return [];
    const isLowered = former.includes(formatRetention(promised)) && lowersRetention(promised, next);
    return isLowered ? [volume.id] : [];
  });
  const names = all.slice(0, limits.setOps - 1);
  const rest = all.slice(limits.setOps - 1);
  const stored = names.flatMap((name) => storedBackups(view, name) ?? []);
  const warnings = [];
  if (names.length > 0)
    warnings.push(
      `the next backup of ${shortList(names)} removes the snapshots that ${keep} does not keep`,
    );
  if (rest.length > 0) warnings.push(`${shortList(rest)} keep their former retention`);
  return {
    reads: stored.map(({ read }) => read),
    ops: stored.map((each) => each.put({ ...each.state, keep })),
    warnings,
  };
}
