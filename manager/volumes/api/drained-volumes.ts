import { Table } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import type { DrainedVolume } from '../../../proto/http/volumes.ts';
import { onVolumes, rulingOn } from '../../operations/ruling.ts';
import { activeOperation } from '../rules/changes.ts';
import { isStranded, keepsVolumes } from '../rules/holds.ts';
import { usesOfTask } from '../rules/mounts.ts';
import { slotsBoundTo, volumeRow } from '../rules/users.ts';
import { pickTarget } from '../../standby/placement/standby-swap.ts';
import { whyImmovable, whyMoveWaits } from '../placement/eviction.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import { homeKey, type VolumeRow } from '../../store/tables/volumes.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { tiedVolumes } from '../rules/groups/group-volumes.ts';
import { drainedStandbys } from '../../standby/placement/leaving-pairs.ts';
import { isDown } from '../../store/node-status.ts';

/**
 * Says what a drain does, or would do, with each volume of a node; in order of name.
 * @param keep the value of `--keep-volumes`; by default the node's label decides
 */
export function drainedVolumes(
  view: StoreView,
  node: NodeRow,
  keep: boolean | undefined,
): readonly DrainedVolume[] {
  const availability = NodeAvailability.drain;
  const isKept = keep ?? keepsVolumes({ ...node, spec: { ...node.spec, availability } });
  const homes = view.rowsBy(Table.volumes, homeKey(node.id)).map((row): DrainedVolume => {
    const names = slotsBoundTo(view, row.id).map(({ service }) => service.current.spec.name);
    const about = { Name: row.id, Services: [...new Set(names)].toSorted() };
    if (names.length === 0) return { ...about, Fate: 'stays', Text: 'stays: no service uses it' };
    const orOff = row.home.standby ? ', or the standby takes over because the node is off' : '';
    if (isKept)
      return {
        ...about,
        Fate: 'kept',
        Text: `stays, and its tasks wait until the node is active${orOff}`,
      };
    const isIdle = !isDown(node) && !isStranded(row) && activeOperation(row) === undefined;
    const Obstacle = isIdle && whyMoveWaits({ view, volumes: tiedVolumes(view, row), node });
    if (Obstacle)
      return { ...about, Fate: 'moves', Text: `moves later, because ${Obstacle}`, Obstacle };
    const why = whyBlocked(view, row, node);
    const [work] = rulingOn(view, onVolumes(view, 'move', [row.id])).awaited;
    const Text = `moves to another node${work ? `, after ${work.title}` : ''}`;
    if (why === undefined) return { ...about, Fate: 'moves', Text };
    return { ...about, Fate: 'blocked', Text: `cannot move, so its tasks stop and wait: ${why}` };
  });
  return [...homes, ...drainedStandbys(view, node, isKept), ...perNodeVolumes(view, node)].toSorted(
    (left, right) => compareText(left.Name, right.Name),
  );
}

/** Returns why a drain cannot move a volume that services use, or undefined. */
export function whyBlocked(view: StoreView, row: VolumeRow, node: NodeRow): string | undefined {
  if (isDown(node)) return 'the node is down';
  const volumes = tiedVolumes(view, row);
  if (volumes.some((each) => activeOperation(each) !== undefined)) return undefined;
  if (isStranded(row)) return row.operation?.error;
  const target = whyImmovable({ view, volumes, node }) ?? pickTarget(view, volumes, []);
  return typeof target === 'string' ? target : undefined;
}

/** The volumes that the node's tasks write to and leave behind. */
function perNodeVolumes(view: StoreView, node: NodeRow): readonly DrainedVolume[] {
  const uses = view
    .tasksOfNode(node.id)
    .filter((task) => isPlaced(task) && isLive(task))
    .flatMap((task) =>
      usesOfTask(view, task)
        .filter(({ bond, isReadOnly }) => bond === 'per-node' && !isReadOnly)
        .filter(({ name }) => volumeRow(view, name)?.home.nodeId !== node.id)
        .map(({ name }) => ({ name, service: task.revision.spec.name })),
    );
  return [...Map.groupBy(uses, ({ name }) => name)].map(([Name, group]) => ({
    Name,
    Services: [...new Set(group.map(({ service }) => service))].toSorted(),
    Fate: 'stays',
    Text: 'stays: it is per-node, so tasks on other nodes do not see its data',
  }));
}
