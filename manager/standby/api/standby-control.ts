import type { RequestContext } from '../../../common/ports/api-call.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { standbyLabel } from '../../../common/pure/labels/labels.ts';
import type { StandbyChange } from '../../../proto/http/standbys.ts';
import type { StandbyApi, StandbyOrder } from '../../../proto/ports/standby-api.ts';
import { submitAnyway, submitChange, type Change } from '../../proposer/submit.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { putHome, readVolume } from '../../volumes/rules/changes.ts';
import { copiesOf } from '../../volumes/rules/copies.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { standbyState } from '../rules/state.ts';
import { addChange, growChange, removeChange, type FoundOrder } from './standby-changes.ts';
import { checkDataFits } from './standby-fit.ts';
import { overrideChange } from './standby-override.ts';
import { isDifferent, withComparison } from '../rules/trust.ts';
import { describePair } from './standby-plans.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

const changes = {
  add: addChange,
  grow: growChange,
  remove: removeChange,
  promote: overrideChange,
  verify: verifyChange,
};

/** The use cases of `shoal volume standby`. */
export class StandbyControl implements StandbyApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async change(context: RequestContext, order: StandbyOrder): Promise<StandbyChange> {
    const { proposer, channelTo, wallMs, newServiceId } = this.#parts;
    const { verb, names, sizeBytes } = order;
    const { signal } = context;
    const id = order.isDryRun ? '' : newServiceId();
    const compute = (view: StoreView): Change<StandbyChange> => {
      const rows = names.map((name) => findVolume(view, name, verb));
      const startedAtMs = clusterNowMs(view, wallMs());
      return changes[verb](view, { ...order, rows, start: { id, startedAtMs } });
    };
    await proposer.barrier(signal);
    const { ops, result } = compute(proposer.view);
    const sizes = new Map(names.map((name) => [name, sizeBytes]));
    if (verb === 'add') await checkDataFits({ view: proposer.view, channelTo, signal }, sizes);
    if (order.isDryRun || ops.length === 0) return result;
    return await (verb === 'promote' ? submitAnyway : submitChange)(this.#parts, context, compute);
  }
}

function findVolume(view: StoreView, name: string, verb: StandbyOrder['verb']): VolumeRow {
  if (isHostPath(name))
    throw refused(`the host path ${name} can have no standby: put its files into a volume`);
  const row = volumeRow(view, name);
  if (row !== undefined && verb !== 'promote' && isDifferent(row))
    throw refused(
      `the two copies of volume ${name} differ; first choose one, as "shoal status" describes`,
    );
  if (row !== undefined && (verb === 'add' || row.home.standby !== undefined)) return row;
  if (view.nodes().some(({ status }) => status.description?.volumes?.deviceVolumes.includes(name)))
    throw refused(`volume ${name} has a device, and only a plain local volume can have a standby`);
  if (row === undefined && copiesOf(view, name).length === 0) {
    const hint =
      verb === 'add' ? `; a new volume gets its standby from the label ${standbyLabel}` : '';
    throw new ShoalError('notFound', `volume ${name} not found: see "shoal volume ls"${hint}`);
  }
  throw refused(
    verb === 'add'
      ? `volume ${name} has no home: give it one with the service label shoal.volumes=exclusive or with "shoal volume adopt"`
      : `volume ${name} has no standby`,
  );
}

/** The change set of `shoal volume standby verify`. */
function verifyChange(view: StoreView, { rows, start }: FoundOrder): Change<StandbyChange> {
  for (const row of rows) {
    const why = whyNotNow(view, row);
    if (why !== undefined) throw refused(`cannot verify volume ${row.id}: ${why}`);
  }
  return {
    reason: reasonWith('standby comparison started', rows.map(({ id }) => id).join(', ')),
    reads: rows.flatMap(({ id }) => readVolume(view, id)),
    claims: [],
    ops: rows.flatMap(({ id, home }) => {
      const pair = home.standby;
      // A new beginning would delay the first verification, which a failover waits for.
      if (pair === undefined || (pair.check?.isRunning === true && !pair.check.isTrusted))
        return [];
      const check = withComparison(pair.check, start.startedAtMs);
      return putHome(id, { ...home, standby: { ...pair, check } });
    }),
    result: {
      Volumes: rows.map((row) => describePair(view, row, 'verify')),
      OperationID: '',
      Warnings: [],
    },
  };
}

function whyNotNow(view: StoreView, row: VolumeRow): string | undefined {
  const { state, reason } = standbyState(view, row) ?? {};
  return state === 'in-sync'
    ? undefined
    : `its standby is not in sync (${reason || state}); see "shoal status"`;
}
