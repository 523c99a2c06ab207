// Giving up a pair, for a recovery or an adoption.
import { refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { newVolume } from '../../../proto/gen/objects.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import { createOp } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { plainHome, putHome } from '../../volumes/rules/changes.ts';
import { homeNode, awaitReturn } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { activeStandby, pairReportOf, standbyNode } from './pairs.ts';
import { allGivenUp } from './stray.ts';
import { nodeIs } from '../../store/node-status.ts';

/** A node of the active pair that is not given up, and whose copy is not known to be unusable. The home comes first. */
export function survivorOf(view: StoreView, row: VolumeRow | undefined): NodeRow | undefined {
  if (row === undefined || activeStandby(row) === undefined) return undefined;
  return [homeNode(view, row), standbyNode(view, row)].find((node) => {
    const { wait = '', disk = '' } = pairReportOf(node, row) ?? {};
    return (
      !nodeIs(node, 'down') &&
      wait !== 'copy-missing' &&
      !['Inconsistent', 'Diskless'].includes(disk)
    );
  });
}

/** True for an active pair of which no copy survives. */
export function isPairLost(view: StoreView, row: VolumeRow | undefined): boolean {
  return activeStandby(row) !== undefined && survivorOf(view, row) === undefined;
}

/** @throws ShoalError `failedPrecondition` with the way out, if the volume has a pair of which a copy survives */
export function refuseIfPairSurvives(view: StoreView, row: VolumeRow | undefined): void {
  const node = survivorOf(view, row);
  if (row === undefined || node === undefined) return;
  const name = shellQuote(row.id);
  const where = nodeName(node);
  const text =
    pairReportOf(node, row)?.isServing === true
      ? `${where} serves it: use "shoal volume restore ${shellQuote(row.id)}" or "shoal volume move", or first run "shoal volume standby rm ${name}"`
      : `its copy on ${where} has survived: if "shoal status" says that it waits, run "shoal volume standby promote ${name} ${nodeRef(view, node)}"`;
  const advice = nodeIs(node, 'suspect') ? `: ${awaitReturn(where)}` : `, and ${text}`;
  throw refused(`volume ${row.id} has a standby${advice}`);
}

/** Like `setHome`, but the volume continues as a plain one. All its images that are not stale are then diverged. */
export function setPlainHome(view: StoreView, name: string, node: NodeRow, clusterMs: number): Op {
  const home = {
    ...plainHome(view, name, node, clusterMs),
    givenUpCopyIds: allGivenUp(view, name),
  };
  if (volumeRow(view, name) !== undefined) return putHome(name, home);
  return createOp({ kind: 'volume', value: newVolume({ id: name, home }) });
}

/** Gives up a lost pair before its home is restored. The tasks wait as for vanished data, also if the restore fails. */
export function dropLostPair(view: StoreView, { id, home }: VolumeRow): Op {
  const givenUpCopyIds = allGivenUp(view, id);
  return putHome(id, { ...home, standby: undefined, hadData: true, givenUpCopyIds });
}
