// The changes of a home by which a volume enters and leaves a pair.
import {
  Conversion,
  StandbyPhase,
  type VolumeHome,
  type VolumeOperation,
  type VolumeStandby,
} from '../../../proto/gen/objects.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { staleCopiesMax } from './transitions.ts';

export function isLeaving(row: VolumeRow | undefined): boolean {
  return row?.home.standby?.phase === StandbyPhase.standbyLeaving;
}

/** True once a conversion back has committed its plain copy. */
export function isPastCancel({ operation, home }: VolumeRow): boolean {
  const isActive = home.standby?.phase === StandbyPhase.standbyActive;
  return operation?.conversion === Conversion.conversionToPlain && !isActive;
}

/** Another copy counts in each phase, so the generation rises. */
export function inPhase(home: VolumeHome, phase: StandbyPhase): VolumeHome {
  const standby = home.standby && { ...home.standby, phase, epoch: home.standby.epoch + 1 };
  return { ...home, standby, generation: home.generation + 1 };
}

export function withStale(home: VolumeHome, ids: readonly string[]): VolumeHome {
  const others = home.staleCopyIds.filter((id) => !ids.includes(id));
  return { ...home, staleCopyIds: [...others, ...ids].slice(-staleCopiesMax) };
}

/** Gives up the pair. The leader deletes `discarded` copies, and a prune deletes `stale` ones. */
export function withoutPair(
  home: VolumeHome,
  fate: 'diverged' | 'stale' | 'discarded',
): VolumeHome {
  const plain = { ...home, standby: undefined };
  if (home.standby === undefined || fate === 'diverged') return plain;
  const ids = [home.standby.homeCopyId, home.standby.standbyCopyId];
  const discarded = [...home.discardedCopyIds, ...(fate === 'discarded' ? ids : [])];
  return withStale({ ...plain, discardedCopyIds: discarded.slice(-staleCopiesMax) }, ids);
}

/**
 * The id of the directory that a conversion back fills. The home lists it as stale from the start.
 * After a step of cluster time, a new leader may get another id. It fills that directory and lists it last, and the first stays stale.
 */
export function stagingId(pair: VolumeStandby, { startedAtMs }: VolumeOperation): string {
  return stagingPrefix(pair) + startedAtMs.toString(36);
}

/** Those of the pair's conversions, oldest first. */
export function stagingIds({ standby, staleCopyIds }: VolumeHome): readonly string[] {
  return standby ? staleCopyIds.filter((id) => id.startsWith(stagingPrefix(standby))) : [];
}

function stagingPrefix({ pairId }: VolumeStandby): string {
  return `${pairId}back`;
}
