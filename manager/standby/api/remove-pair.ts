// The copies that are no volumes of an engine: those of a pair, and kept ones.
import { asId } from '../../../common/pure/ids.ts';
import type { ListedCopy } from '../../../proto/http/volumes.ts';
import type { Change } from '../../proposer/submit.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { putHome } from '../../volumes/rules/changes.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { withoutPair } from '../rules/conversions.ts';
import { standbyName } from '../rules/pairs.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { changedMeanwhile } from '../../volumes/api/checks.ts';
import { isDown } from '../../store/node-status.ts';

/** The volume's kept copies as the nodes last reported them. */
export function listedKept(view: StoreView, name: string): readonly ListedCopy[] {
  const { staleCopyIds = [], standby } = volumeRow(view, name)?.home ?? {};
  const inUse = new Set([standby?.homeCopyId, standby?.standbyCopyId]);
  return view.nodes().flatMap((node) =>
    (node.status.description?.standby?.kept ?? [])
      .filter((copy) => copy.name === name && !inUse.has(copy.copyId))
      .map(({ copyId, path, isImage, sizeBytes }): ListedCopy => ({
        Volume: name,
        NodeID: node.id,
        Node: nodeName(node),
        State: staleCopyIds.includes(copyId) ? 'stale' : 'diverged',
        Unreachable: unreachable(view, node.id),
        Empty: false,
        Size: sizeBytes || undefined,
        Kept: { ID: copyId, Path: path, Image: isImage },
      })),
  );
}

/** Adds the pair's two images to `copies`, as the kept copies that they are about to become. */
export function withPair(
  view: StoreView,
  row: VolumeRow | undefined,
  copies: readonly ListedCopy[],
): readonly ListedCopy[] {
  const pair = row?.home.standby;
  if (row === undefined || pair === undefined) return copies;
  const mounted = copies.find(({ State }) => State === 'home');
  const image = (NodeID: string, Node: string, ID: string): ListedCopy => ({
    Volume: row.id,
    NodeID,
    Node,
    State: 'standby',
    Unreachable: unreachable(view, NodeID),
    Empty: mounted?.Empty ?? false,
    Size: mounted?.Size,
    ChangedAt: mounted?.ChangedAt,
    Kept: { ID, Path: '', Image: true },
  });
  return [
    { ...mounted, ...image(row.home.nodeId, homeName(view, row), pair.homeCopyId), State: 'home' },
    image(pair.nodeId, standbyName(view, row), pair.standbyCopyId),
    ...copies.filter((copy) => copy !== mounted),
  ];
}

/** Gives up the pair for deletion, under the preconditions of `forget`. Its nodes then take the images down. */
export function discardChange(
  view: StoreView,
  { id, home }: VolumeRow,
  forget: Change<void>,
): Change<void> {
  const now = volumeRow(view, id)?.home;
  if (now === undefined || now.standby?.pairId !== home.standby?.pairId) throw changedMeanwhile(id);
  const ops = [putHome(id, { ...withoutPair(now, 'discarded'), hadData: false })];
  return { ...forget, reason: reasonWith('volume pair remove', id), ops };
}

function unreachable(view: StoreView, nodeId: string): string | undefined {
  const node = view.node(asId<'node'>(nodeId));
  if (node === undefined) return 'it was removed';
  return isDown(node) ? 'it is down' : undefined;
}
