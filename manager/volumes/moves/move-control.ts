import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { MoveOrder, VolumeMoveApi } from '../../../proto/ports/volume-move-api.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { VolumeOperationKind, newVolumeOperation } from '../../../proto/gen/objects.ts';
import type { VolumeMove } from '../../../proto/http/volume-moves.ts';
import { refuserOf } from '../../operations/ruling.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import {
  activeOperation,
  beginOperation,
  readVolume,
  volumesOfOperation,
} from '../rules/changes.ts';
import { copiesOf, copyOn, homeName, homeNode } from '../rules/copies.ts';
import { cleanPath, describeVolume, isHostPath } from '../rules/policy.ts';
import { rejoinRemedy } from '../rules/remedies.ts';
import { volumeRow } from '../rules/users.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { pairsAmong, whyNotTarget } from '../../standby/placement/standby-swap.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { submitAnyway, submitChange, type Change } from '../../proposer/submit.ts';
import { tiedVolumes } from '../rules/groups/group-volumes.ts';
import { whyUntrusted } from '../../standby/rules/trust.ts';
import { standbyName } from '../../standby/rules/pairs.ts';
import { checkVolumes } from '../transition/check.ts';
import { cancelChange } from '../api/cancel.ts';
import { nowMsOf, type ControlParts } from '../../controlapi/control-parts.ts';

/** The use cases of `shoal volume move`. */
export class VolumeMoveControl implements VolumeMoveApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async begin(context: RequestContext, order: MoveOrder): Promise<VolumeMove> {
    const { proposer } = this.#parts;
    const id = order.isDryRun ? '' : this.#parts.newServiceId();
    const compute = (view: StoreView): Change<VolumeMove> =>
      beginChange(view, order, { id, startedAtMs: nowMsOf(this.#parts) }, context);
    await proposer.barrier(context.signal);
    const { ops, result } = compute(proposer.view);
    if (order.isDryRun || ops.length === 0) return result;
    return await submitChange(this.#parts, context, compute);
  }

  cancel(context: RequestContext, name: string): Promise<VolumeMove> {
    return submitAnyway(this.#parts, context, (view) => {
      const { id, operation } = findVolume(view, name);
      const change = cancelChange(view, id, 'move', this.#parts.wallMs());
      return {
        ...change,
        result: describeMove(view, change.result, operation ?? newVolumeOperation()),
      };
    });
  }
}

function beginChange(
  view: StoreView,
  { name, nodeRef, overwrite }: MoveOrder,
  start: { readonly id: string; readonly startedAtMs: number },
  { role }: RequestContext,
): Change<VolumeMove> {
  const volume = findVolume(view, name);
  const node = findNode(view, nodeRef);
  const kind = VolumeOperationKind.operationMove;
  const volumes = tiedVolumes(view, volume);
  const change = {
    reason: reasonWith('volume move', `${namesOf(volumes).join(', ')} to ${nodeName(node)}`),
    reads: volumes.flatMap(({ id }) => readVolume(view, id)),
    claims: [],
  };
  const active = activeOperation(volume);
  if (active?.kind === kind && active.toNodeId === node.id && active.overwrite === overwrite)
    return {
      ...change,
      ops: [],
      result: describeMove(view, volumesOfOperation(view, active.id), active),
    };
  const rejoin = !overwrite && volumes.map((row) => rejoinRemedy(view, row, node)).find(Boolean);
  const obstacle = rejoin
    ? `that node has a diverged copy; ${rejoin}`
    : whyNotMovable(view, volume, volumes, node);
  if (obstacle !== undefined) {
    const what = `${describeVolume(volume.id)} to node ${nodeName(node)}`;
    throw refused(`cannot move ${what}: ${obstacle}`);
  }
  const apart = volumes.find(({ home }) => (home.standby?.nodeId ?? node.id) !== node.id);
  if (apart !== undefined && role !== 'admin')
    throw new ShoalError(
      'permissionDenied',
      `moving volume ${apart.id} to ${nodeName(node)} replaces its standby and reserves disk space, which needs the admin role: move it to ${standbyName(view, apart)}, or ask an admin`,
    );
  const doubt = pairsAmong(volumes)
    .map((row) => whyUntrusted(view, row))
    .find(Boolean);
  if (doubt !== undefined && role !== 'admin')
    throw new ShoalError(
      'permissionDenied',
      `${doubt.why}, so only an admin may move the volume: ${doubt.remedy}`,
    );
  const operation = { ...start, kind, toNodeId: node.id, overwrite };
  const result = describeMove(view, volumes, operation);
  return { ...change, ops: beginOperation(volumes, operation), result };
}

function whyNotMovable(
  view: StoreView,
  volume: VolumeRow,
  group: readonly VolumeRow[],
  node: NodeRow,
): string | undefined {
  if (volume.home.nodeId === node.id) return 'that node is its home already';
  if (isHostPath(volume.id)) return 'copy it yourself, then use shoal volume adopt';
  const busy = refuserOf(view, 'move', namesOf(group));
  if (busy !== undefined)
    return `${busy.title} is under way; wait for it${busy.ending ? `, or run "${busy.ending}"` : ''}`;
  if (!isReporting(homeNode(view, volume)))
    return `its home, node ${homeName(view, volume)}, is unavailable; wait for it, or see shoal ${volume.home.standby ? 'status' : 'volume recover'}`;
  const refusal = checkVolumes(view, 'move', namesOf(group)).find(
    ({ effect }) => effect === 'refuse',
  );
  return refusal?.text ?? whyNotTarget(view, group, node);
}

function findVolume(view: StoreView, given: string): VolumeRow {
  const name = cleanPath(given);
  const volume = volumeRow(view, name);
  if (volume !== undefined) return volume;
  if (copiesOf(view, name).length === 0)
    throw new ShoalError('notFound', `${describeVolume(name)} not found`);
  const advice =
    'give it one with the service label shoal.volumes=exclusive or with shoal volume adopt';
  throw refused(`${describeVolume(name)} has no home: ${advice}`);
}

function namesOf(volumes: readonly VolumeRow[]): readonly string[] {
  return volumes.map(({ id }) => id);
}

function describeMove(
  view: StoreView,
  volumes: readonly VolumeRow[],
  { id, toNodeId }: { readonly id: string; readonly toNodeId: string },
): VolumeMove {
  const [first] = volumes;
  const node = view.node(asId<'node'>(toNodeId));
  return {
    OperationID: id,
    Volumes: namesOf(volumes),
    From: first === undefined ? '' : homeName(view, first),
    To: node === undefined ? toNodeId : nodeName(node),
    Replaces: namesOf(volumes.filter(({ home }) => !home.standby)).filter(
      (name) => copyOn(node, name)?.empty === false,
    ),
  };
}
