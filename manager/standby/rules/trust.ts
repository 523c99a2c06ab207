// Whether the standby's copy can be believed to equal the home's. DRBD's own word is not enough for that.
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { newStandbyCheck, type StandbyCheck } from '../../../proto/gen/objects.ts';
import { nodeRefOf } from '../../specs/nodes/names.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { standbyName } from './pairs.ts';

export interface Obstacle {
  readonly why: string;
  readonly remedy: string;
}

/** The check of a pair whose standby begins empty. A pair that 0.4.0 stored has none, and is untrusted until its copies are compared. */
export function checkOfNew(startedAtMs: number): StandbyCheck {
  return newStandbyCheck({ isTrusted: true, startedAtMs });
}

export function isDifferent({ home }: VolumeRow): boolean {
  return home.standby?.check?.isDifferent === true;
}

/** Why only an admin may let the standby take over. */
export function whyUntrusted(view: StoreView, row: VolumeRow): Obstacle | undefined {
  const check = row.home.standby?.check;
  if (check?.isTrusted === true) return undefined;
  if (isDifferent(row)) {
    const home = homeName(view, row);
    const standby = standbyName(view, row);
    const choose = (nodeId: string | undefined): string =>
      `"shoal volume standby promote ${shellQuote(row.id)} ${nodeRefOf(view, nodeId)}"`;
    return {
      why: `the copies on ${home} and ${standby} differ, so one of them is damaged`,
      remedy: `caches can hide the damage, so stop the service, run "sync; echo 3 >/proc/sys/vm/drop_caches" on ${home}, start the service and check all data, as with a full dump. If it is sound, run ${choose(row.home.nodeId)}. Otherwise restore a backup, or run ${choose(row.home.standby?.nodeId)}, which loses the writes since the difference was found`,
    };
  }
  return {
    why: `the copy of ${row.id} on ${standbyName(view, row)} has not been verified, and may lack data`,
    remedy: `wait for the comparison, which "shoal volume standby verify ${shellQuote(row.id)}" follows`,
  };
}

/** The check with a comparison that begins now. */
export function withComparison(check: StandbyCheck | undefined, startedAtMs: number): StandbyCheck {
  return newStandbyCheck({ ...check, startedAtMs, isRunning: true, comparedBytes: 0, error: '' });
}
