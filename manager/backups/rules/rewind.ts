// Which volumes have their PostgreSQL log shipped.
import { rewindLabel } from '../../../common/pure/labels/labels.ts';
import { parseDuration } from '../../../common/pure/time/duration.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { hasFeature, nodeHasFeature } from '../../store/levels.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import type { MountPoint } from '../../volumes/rules/mounts.ts';
import {
  servicesWithMounts,
  slotUsesOf,
  volumeRow,
  type SlotUses,
} from '../../volumes/rules/users.ts';
import { backupCoverage } from './backup-coverage.ts';
import { backupLabel } from './backup-labels.ts';
import { backupRepository } from './backups.ts';
import { databaseFilling, dataDirectoryOf, pointsOf } from './dump-scope.ts';
import { whyReadOnly } from './location-owner.ts';

const windowLimits = { minMs: 3_600_000, maxMs: 366 * 86_400_000 };

/** A database whose service has `shoal.backup.rewind`. */
export interface RewindTarget extends SlotUses {
  readonly volume: VolumeRow;
  readonly windowMs: number;
  /** Where the task mounts the volume, and its other volumes. */
  readonly path: string;
  readonly otherPaths: readonly string[];
}

/** 0 without the label, and undefined if it is invalid. */
export function rewindWindowMs(spec: ServiceSpec | undefined): number | undefined {
  const text = backupLabel(spec, rewindLabel);
  if (text === '') return 0;
  const windowMs = Math.round((parseDuration(text) ?? 0) / 1e6);
  return windowMs >= windowLimits.minMs && windowMs <= windowLimits.maxMs ? windowMs : undefined;
}

/** The slots that ask for it, with their volume if that can be told. */
export function rewindSlots(view: StoreView): readonly (RewindTarget | SlotUses)[] {
  if (!hasFeature(view, 'rewind')) return [];
  return servicesWithMounts(view).flatMap((service) => {
    const windowMs = rewindWindowMs(service.current.spec);
    if (!windowMs) return [];
    return slotUsesOf(view, service).map((slot) => {
      const { name = '', path = '' } = postgresMountOf(view, slot) ?? {};
      const volume = volumeRow(view, name);
      const otherPaths = pointsOf(view, slot).flatMap((one) => (one.path === path ? [] : one.path));
      return volume ? { ...slot, volume, windowMs, path, otherPaths } : slot;
    });
  });
}

/** The databases whose log is shipped now. A copy or a preview ships none, unless it has backups. */
export function rewindTargets(view: StoreView): readonly RewindTarget[] {
  const targets = rewindSlots(view).filter((one) => 'volume' in one);
  if (targets.length === 0 || backupRepository(view) === undefined) return [];
  if (isRehearsal(view) || whyReadOnly(view) !== undefined) return [];
  const leftOut = backupCoverage(view).filter(({ exclusion }) =>
    ['copy', 'preview'].includes(exclusion ?? ''),
  );
  return targets.filter(({ volume }) => !leftOut.some((one) => one.volume === volume));
}

export function knowsLogs(node: NodeRow | undefined): boolean {
  return nodeHasFeature(node?.status.description?.levelMax ?? 0, 'rewind');
}

/** The mount that holds the slot's PostgreSQL. */
export function postgresMountOf(
  view: StoreView,
  slot: SlotUses,
): { readonly name: string; readonly path: string } | undefined {
  const directory = dataDirectoryOf(view, slot);
  if (directory?.database === 'PostgreSQL') return directory;
  return pointsOf(view, slot).find(({ name }) => isSeenAsPostgres(view, name));
}

export function holdsPostgres(view: StoreView, spec: ServiceSpec, point: MountPoint): boolean {
  return databaseFilling(view, spec, point) === 'PostgreSQL' || isSeenAsPostgres(view, point.name);
}

function isSeenAsPostgres(view: StoreView, name: string): boolean {
  const row = volumeRow(view, name);
  return row !== undefined && copyOn(homeNode(view, row), name)?.database === 'PostgreSQL';
}
