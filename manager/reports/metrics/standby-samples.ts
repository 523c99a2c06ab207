import type { CollectedSpec, Sample } from '../../../common/ports/metrics.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { pairFigures } from '../../standby/rules/figures.ts';
import { standbyName } from '../../standby/rules/pairs.ts';
import { shownStandbyState } from '../../standby/rules/state.ts';

const info: CollectedSpec = {
  name: 'shoal_volume_standby_info',
  help: 'Always 1. The labels name the two nodes of a volume with a standby, and its state.',
  type: 'gauge',
  labels: ['volume', 'home', 'standby', 'state'],
};
const size: CollectedSpec = {
  name: 'shoal_volume_standby_size_bytes',
  help: 'The space that the volume reserves on each of its two nodes.',
  type: 'gauge',
  labels: ['volume'],
};
const used: CollectedSpec = {
  name: 'shoal_volume_standby_used_ratio',
  help: "The share of the volume's file system that is in use.",
  type: 'gauge',
  labels: ['volume'],
};
const resynced: CollectedSpec = {
  name: 'shoal_volume_standby_resync_ratio',
  help: 'The share of the present resync that is done.',
  type: 'gauge',
  labels: ['volume'],
};

/** The series of a volume with a standby. */
export function* standbySamples(view: StoreView, row: VolumeRow): Generator<Sample> {
  const pair = row.home.standby;
  const found = shownStandbyState(view, row);
  if (pair === undefined || found === undefined) return;
  const labels = { volume: row.id };
  const nodes = { home: homeName(view, row), standby: standbyName(view, row) };
  yield { spec: info, labels: { ...labels, ...nodes, state: found.state }, value: 1 };
  yield { spec: size, labels, value: pair.sizeBytes };
  const { usedPercent, resyncPercent } = pairFigures(view, row);
  if (usedPercent !== undefined) yield { spec: used, labels, value: usedPercent / 100 };
  if (resyncPercent !== undefined) yield { spec: resynced, labels, value: resyncPercent / 100 };
}
