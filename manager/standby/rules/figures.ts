// What the views, the problems and the metrics read from the nodes' reports of pairs.
import type { KeptCopy } from '../../../proto/gen/objects.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { liveReports } from './pairs.ts';

interface PairFigures {
  /** Undefined while the home does not serve. */
  readonly usedPercent: number | undefined;
  /** Undefined outside a resync. */
  readonly resyncPercent: number | undefined;
  readonly holdsWrites: boolean;
}

export function pairFigures(view: StoreView, row: VolumeRow): PairFigures {
  const { home, standby } = liveReports(view, row);
  return {
    usedPercent: home?.isServing === true ? home.usedPercent : undefined,
    resyncPercent: [home, standby].find((report) => report?.isResyncing)?.resyncPercent,
    holdsWrites: home?.holdsWrites === true,
  };
}

export interface LeftCopy {
  readonly node: NodeRow;
  readonly copy: KeptCopy;
  readonly standing: 'stale' | 'diverged';
}

/** The data that pairs have left on all nodes, those that are down included. */
export function leftCopies(view: StoreView): readonly LeftCopy[] {
  return view.nodes().flatMap((node) =>
    (node.status.description?.standby?.kept ?? []).flatMap((copy): LeftCopy[] => {
      const { nodeId, standby, staleCopyIds = [] } = volumeRow(view, copy.name)?.home ?? {};
      // The node's report may be older than the row.
      if (node.id === nodeId && copy.copyId === standby?.homeCopyId) return [];
      if (node.id === standby?.nodeId && copy.copyId === standby.standbyCopyId) return [];
      return [{ node, copy, standing: staleCopyIds.includes(copy.copyId) ? 'stale' : 'diverged' }];
    }),
  );
}
