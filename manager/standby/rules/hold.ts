import { isReporting } from '../../store/node-status.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import type { VolumeHold } from '../../volumes/rules/volume-hold.ts';
import { isInSync, standbyName, standbyNode } from './pairs.ts';
import { standbyState } from './state.ts';
import { recoverCommands } from '../../volumes/rules/remedies.ts';

/** Returns why no task can run on a volume whose data is in a pair. */
export function pairHold(view: StoreView, row: VolumeRow): VolumeHold | undefined {
  const { id: volume } = row;
  const hold = (why: string, remedy: string): VolumeHold => ({
    volume,
    kind: remedy === '' ? 'transient' : 'home-unavailable',
    reason: `volume ${volume} ${why}`,
    remedy,
  });
  const { state, reason = '', remedy = '' } = standbyState(view, row) ?? {};
  if (state === 'removing')
    return hold(`is becoming a plain volume${reason && `, but ${reason}`}`, remedy);
  const home = homeNode(view, row);
  if (home === undefined && standbyNode(view, row) === undefined) {
    return hold(
      `is unavailable, because ${reason}`,
      `${remedy}, or give up its data with ${recoverCommands(view, row)}`,
    );
  }
  if (state === 'waiting') return hold(`is unavailable, because ${reason}`, remedy);
  if (isReporting(home)) return undefined;
  const where = `is on ${homeName(view, row)}, whose Docker Engine does not respond`;
  return isInSync(view, row)
    ? hold(where, `start the engine, or wait for the move to ${standbyName(view, row)}`)
    : hold(where, 'start the engine');
}
