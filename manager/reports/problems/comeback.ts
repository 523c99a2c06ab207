// The remedy for a volume whose home is dead: the one command that starts its services again with the newest data.
import { counted } from '../../../common/pure/text/phrases.ts';
import { behindSinceMs } from '../../standby/rules/pairs.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { unrestored } from '../../backups/rules/unrestored.ts';
import { nodeRef } from '../../specs/nodes/names.ts';
import { survivorOf } from '../../standby/rules/lost.ts';
import { nodeIs } from '../../store/node-status.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { twinsOfLostHome } from '../../volumes/rules/adoption.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import { recoveries, type Recovery } from '../../volumes/rules/remedies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';

/** Undefined if no data is within reach, or if the volume's hold knows a better way. */
export function bestComeback(view: StoreView, row: VolumeRow): Recovery | undefined {
  if (row.home.nodeId === '' || !nodeIs(homeNode(view, row), 'down')) return undefined;
  if (unrestored(view, row) || twinsOfLostHome(view, row).length > 0) return undefined;
  const standby = survivorOf(view, row);
  return standby
    ? {
        command: `"shoal volume standby promote ${shellQuote(row.id)} ${nodeRef(view, standby)}"`,
        source: 'the standby',
        dataMs: behindSinceMs(row),
      }
    : recoveries(view, row)[0];
}

export function comebackRemedy(view: StoreView, name: string, nowMs: number): string | undefined {
  const row = volumeRow(view, name);
  const best = row && bestComeback(view, row);
  if (row === undefined || best === undefined) return undefined;
  const minutes = Math.max(1, Math.round((nowMs - best.dataMs) / 60_000));
  const age = minutes < 120 ? counted(minutes, 'minute') : `${Math.round(minutes / 60)} hours`;
  const data = best.dataMs === 0 ? 'whose age is unknown' : `whose data is ${age} old`;
  return `run ${best.command} to continue from ${best.source}, ${data}; or bring back ${homeName(view, row)}, which has the later writes`;
}
