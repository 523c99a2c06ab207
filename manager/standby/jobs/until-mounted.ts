import { refused } from '../../../common/pure/errors.ts';
import { StandbyPhase } from '../../../proto/gen/objects.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import { liveReports, pairReportOf, standbyName, standbyNode } from '../rules/pairs.ts';
import type { MoveRunnerParts } from '../../volumes/moves/move-runner.ts';
import { deadlines } from '../../deadlines.ts';
import { nodeIs } from '../../store/node-status.ts';

const pollMs = 250;

/** Waits until the home has mounted the pair of each volume. @throws ShoalError `failedPrecondition` with the cause */
export async function untilMounted(
  { proposer, clock }: MoveRunnerParts,
  rows: () => readonly VolumeRow[],
  signal: AbortSignal,
): Promise<void> {
  const startMs = clock.nowMs();
  for (let fineMs = startMs; ; await clock.sleep(pollMs, signal)) {
    const { view } = proposer;
    const row = rows().find((one) => liveReports(view, one).home?.isServing !== true);
    if (row === undefined) return;
    const trouble = troubleOf(view, row);
    if (trouble === undefined) fineMs = clock.nowMs();
    if (
      clock.nowMs() - fineMs < deadlines.conversionTroubleMs &&
      clock.nowMs() - startMs < deadlines.conversionMountMs
    )
      continue;
    const cause = trouble ?? delayOf(view, row);
    throw refused(`cannot convert volume ${row.id}: ${cause}`);
  }
}

function troubleOf(view: StoreView, row: VolumeRow): string | undefined {
  const of = (node: NodeRow | undefined, name: string): string | undefined => {
    if (nodeIs(node, 'suspect', 'down')) return `node ${name} is down`;
    const error = pairReportOf(node, row)?.error || node?.status.description?.standby?.error;
    return error ? `node ${name}: ${error}` : undefined;
  };
  const needsBoth = row.home.standby?.phase === StandbyPhase.standbyFilling;
  return (
    of(homeNode(view, row), homeName(view, row)) ??
    (needsBoth ? of(standbyNode(view, row), standbyName(view, row)) : undefined)
  );
}

function delayOf(view: StoreView, row: VolumeRow): string {
  const home = homeName(view, row);
  return liveReports(view, row).home?.isConnected === false
    ? `nodes ${home} and ${standbyName(view, row)} have not connected: run "shoal doctor" on both`
    : `node ${home} has not mounted it in time`;
}
