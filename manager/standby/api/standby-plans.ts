// Describes changes of standbys, for the plan of a release and for `shoal volume standby`.
import { Table } from '../../../proto/gen/objects.ts';
import type { PlannedStandby } from '../../../proto/http/standbys.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { keptCheckpoints } from '../../stacks/rules/stack.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { tiedVolumes } from '../../volumes/rules/groups/group-volumes.ts';
import { rowAt, type PairOffer } from '../rules/begin.ts';
import { standbyName } from '../rules/pairs.ts';
import { shownStandbyState } from '../rules/state.ts';
import { tasksMounting, volumeRow } from '../../volumes/rules/users.ts';

export function describeOffer(view: StoreView, offer: PairOffer): readonly PlannedStandby[] {
  const nodes = { Home: nodeName(offer.home), Standby: nodeName(offer.standby) };
  return [...offer.added, ...offer.grown].map(([Volume, Size]) => {
    if (offer.grown.has(Volume)) return { Volume, Action: 'grow', ...nodes, Size, Stops: [] };
    const row = volumeRow(view, Volume) ?? rowAt(view, Volume, offer.home);
    const Stops = runningUsers(view, row);
    const Action = row.home.established || Stops.length > 0 ? 'convert' : 'create';
    return { Volume, Action, ...nodes, Size, Stops };
  });
}

export function describePair(
  view: StoreView,
  row: VolumeRow,
  Action: PlannedStandby['Action'],
): PlannedStandby {
  return {
    Volume: row.id,
    Action,
    Home: homeName(view, row),
    Standby: standbyName(view, row),
    Size: row.home.standby?.sizeBytes ?? 0,
    Stops: Action === 'remove' ? runningUsers(view, row) : [],
    State: Action === 'keep' ? shownStandbyState(view, row)?.state : undefined,
  };
}

function runningUsers(view: StoreView, { id, home }: VolumeRow): readonly string[] {
  const tasks = tasksMounting(view, id, home.nodeId);
  return [...new Set(tasks.map(({ revision }) => revision.spec.name))].toSorted();
}

/** Names the data that a placement group keeps beside the volumes, and that no failover takes along. */
export function groupWarnings(view: StoreView, names: readonly string[]): readonly string[] {
  return names.flatMap((name) => {
    const row = volumeRow(view, name);
    const left = (row ? tiedVolumes(view, row) : [])
      .filter(({ id, home }) => home.standby === undefined && !names.includes(id))
      .map(({ id }) => id);
    if (left.length === 0) return [];
    return `volume ${name} shares a placement group with ${left.join(', ')}, whose services have no standby and stay down after a failover`;
  });
}

/** Names the checkpoints that a conversion sets aside with the plain volume. */
export function checkpointWarnings(view: StoreView, { added }: PairOffer): readonly string[] {
  return view.rows(Table.stacks).flatMap(({ id, releases }) =>
    keptCheckpoints(releases)
      .filter(({ checkpoint }) => checkpoint.volumes.some(({ name }) => added.has(name)))
      .map(
        ({ number }) =>
          `with the standby, stack ${id} can no longer return to its checkpoint from before release ${number}`,
      ),
  );
}
