// `shoal volume standby promote`: an admin chooses a copy that is not known to be current.
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { lossOps } from '../../volumes/rules/losses.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { StandbyChange } from '../../../proto/http/standbys.ts';
import type { Change } from '../../proposer/submit.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { readVolume } from '../../volumes/rules/changes.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import {
  activeStandby,
  behindSinceMs,
  liveReports,
  pairReportOf,
  standbyGroup,
  standbyName,
} from '../rules/pairs.ts';
import { standbyState } from '../rules/state.ts';
import { forcePromotion } from '../rules/transitions.ts';
import { isDifferent, whyUntrusted } from '../rules/trust.ts';
import { whyNoTakeover } from '../placement/takeover.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import type { FoundOrder } from './standby-changes.ts';
import { describePair } from './standby-plans.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';

/** DRBD's states of a disk that holds a whole file system, however old. */
const wholeDisks: ReadonlySet<string> = new Set(['UpToDate', 'Consistent', 'Outdated']);

export function overrideChange(view: StoreView, order: FoundOrder): Change<StandbyChange> {
  const node = findNode(view, order.nodeRef);
  for (const row of order.rows) checkWaits(view, row, node);
  // A volume of the group that the node serves already keeps its standby.
  const rows = [...new Set(order.rows.flatMap((row) => standbyGroup(view, row)))].filter(
    (row) => row.home.nodeId !== node.id || needsChoice(view, row),
  );
  for (const row of rows) {
    const why = whyUnusable(view, row, node);
    if (why !== undefined)
      throw refused(`cannot promote volume ${row.id} on ${nodeName(node)}: ${why}`);
  }
  const Token = rows
    .map(({ home: { generation, standby } }) => `${generation}:${standby?.sinceMs}`)
    .join(',');
  if (order.token !== '' && order.token !== Token)
    throw new ShoalError(
      'conflict',
      'the standby has changed meanwhile, so nothing was done: try again',
    );
  const { startedAtMs: nowMs } = order.start;
  const Volumes = rows.map((row) => ({
    ...describePair(view, row, 'promote'),
    Home: nodeName(node),
    Standby: otherName(view, row, node),
  }));
  const Warnings = rows.flatMap((row) => lossesOf(view, row, node));
  return {
    reason: reasonWith(
      'standby override',
      `${rows.map(({ id }) => id).join(', ')} on ${nodeName(node)}`,
    ),
    reads: rows.flatMap(({ id }) => readVolume(view, id)),
    claims: [],
    ops: rows.flatMap((row) => {
      const copyId = `${nowMs.toString(36)}${row.home.standby?.minor}c`;
      const dataMs = node.id === row.home.nodeId ? 0 : behindSinceMs(row);
      return [
        ...forcePromotion(view, row, { nodeId: node.id, copyId }, nowMs),
        ...lossOps(view, { name: row.id, source: `its copy on ${nodeName(node)}`, dataMs }, nowMs),
      ];
    }),
    result: { Volumes, OperationID: '', Warnings, Token },
  };
}

function isWaiting(view: StoreView, row: VolumeRow): boolean {
  return standbyState(view, row)?.state === 'waiting';
}

function needsChoice(view: StoreView, row: VolumeRow): boolean {
  return isWaiting(view, row) || isDifferent(row);
}

/** The override is only for a volume that no node serves, or whose copies differ. */
function checkWaits(view: StoreView, row: VolumeRow, node: NodeRow): void {
  if (activeStandby(row) === undefined)
    throw refused(
      `the standby of volume ${row.id} is being added or removed, so only the data on ${homeName(view, row)} counts`,
    );
  if (standbyGroup(view, row).some((one) => needsChoice(view, one))) return;
  const move = `; to change its home without a loss, run "shoal volume move ${shellQuote(row.id)} ${nodeRef(view, node)}"`;
  throw refused(
    `${homeName(view, row)} serves volume ${row.id}, so there is nothing to override${node.id === row.home.nodeId ? '' : move}`,
  );
}

function whyUnusable(view: StoreView, row: VolumeRow, node: NodeRow): string | undefined {
  if (node.id !== row.home.nodeId && node.id !== row.home.standby?.nodeId)
    return `its copies are on ${homeName(view, row)} and ${standbyName(view, row)}`;
  if (!isReporting(node)) return 'that node or its Docker Engine does not respond';
  const { disk = '', error = '' } = pairReportOf(node, row) ?? {};
  if (wholeDisks.has(disk)) return undefined;
  const state =
    disk === 'Inconsistent'
      ? 'is in the middle of a resync, and holds no usable file system'
      : `is missing or cannot be read${error && ` (${error})`}`;
  return `its copy there ${state}. Bring back ${otherName(view, row, node)}, or see "shoal volume recover"`;
}

function otherName(view: StoreView, row: VolumeRow, node: NodeRow): string {
  return node.id === row.home.nodeId ? standbyName(view, row) : homeName(view, row);
}

function lossesOf(view: StoreView, row: VolumeRow, node: NodeRow): readonly string[] {
  const chosen = nodeName(node);
  const other = otherName(view, row, node);
  const sinceMs = behindSinceMs(row);
  const isHome = node.id === row.home.nodeId;
  const { reason, remedy } = standbyState(view, row) ?? {};
  const mayRun = !isHome && liveReports(view, row).home === undefined;
  const kept = `The copy of ${row.id} on ${other} is kept as diverged, and is never merged.`;
  if (isHome && isDifferent(row))
    return [`If the damage of ${row.id} is on ${chosen}, it is copied to the new standby.`, kept];
  const doubt = isHome ? undefined : whyUntrusted(view, row);
  return [
    ...(doubt ? [`Take care: ${doubt.why}.`] : []),
    ...(isWaiting(view, row) && remedy === '' && whyNoTakeover(view, row) === undefined
      ? [`Volume ${row.id} should recover by itself, without a loss: ${reason}.`]
      : []),
    !isHome && sinceMs > 0
      ? `The copy of ${row.id} on ${chosen} has been behind since ${formatRfc3339(sinceMs - (sinceMs % 1000))}, or longer. Every write that ${other} has acknowledged since then may be lost.`
      : `The copy of ${row.id} on ${chosen} may lack acknowledged writes that only ${other} has. Shoal cannot tell how many.`,
    ...(mayRun
      ? [
          `If ${other} is only cut off, it may still accept writes, which are lost too. Switch it off first.`,
        ]
      : []),
    kept,
  ];
}
