// The state of a pair in words, from its row and the reports of its two nodes.
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { StandbyPhase, type PairReport } from '../../../proto/gen/objects.ts';
import { nodeRefOf } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import { isDifferent, whyUntrusted } from './trust.ts';
import { isInSync, liveReports, standbyGroup, standbyName, standbyNode } from './pairs.ts';
import { nodeIs } from '../../store/node-status.ts';

export interface StandbyState {
  /** While `waiting`, no node serves the volume, or its home holds all writes. */
  readonly state: 'creating' | 'in-sync' | 'behind' | 'resyncing' | 'waiting' | 'removing';
  /** A clause that names the nodes but not the volume. Empty while all is well. */
  readonly reason: string;
  /** The ways out. Empty if the state ends by itself. */
  readonly remedy: string;
}

/** One node of the pair. `report` is undefined while the node has no session. */
interface Side {
  readonly name: string;
  readonly node: NodeRow | undefined;
  readonly report: PairReport | undefined;
}

interface Sides {
  readonly row: VolumeRow;
  readonly home: Side;
  readonly standby: Side;
}

type Fault = Pick<StandbyState, 'reason' | 'remedy'>;

/** Returns undefined for a volume without a standby. */
export function standbyState(view: StoreView, row: VolumeRow): StandbyState | undefined {
  const pair = row.home.standby;
  if (pair === undefined) return undefined;
  const sides = sidesOf(view, row);
  const { home, standby } = sides;
  if (pair.phase === StandbyPhase.standbyFilling)
    return { state: 'creating', ...(faultOf(home) ?? faultOf(standby) ?? passing('')) };
  if (pair.phase === StandbyPhase.standbyLeaving)
    return { state: 'removing', ...(faultOf(home) ?? passing('')) };
  const wait = isAway(home) ? withoutHome(view, sides) : whyUnserved(view, sides);
  if (wait !== undefined) return { state: 'waiting', ...wait };
  if (isInSync(view, row)) return { state: 'in-sync', ...passing('') };
  const doubt = isDifferent(row) ? whyUntrusted(view, row) : undefined;
  if (doubt !== undefined) return { state: 'behind', reason: doubt.why, remedy: doubt.remedy };
  const fault = faultOf(standby) ?? faultOf(home);
  if (fault !== undefined) return { state: 'behind', ...fault };
  if (home.report?.isResyncing === true || standby.report?.isResyncing === true) {
    const target = home.report?.disk === 'Inconsistent' ? home : standby;
    return { state: 'resyncing', ...passing(`the copy on ${target.name} is catching up`) };
  }
  if (standby.report === undefined || ['', 'Diskless'].includes(standby.report.disk))
    return { state: 'behind', ...passing(`${standby.name} is setting up its copy`) };
  if (home.report?.isConnected === true && standby.report.isConnected)
    return { state: 'behind', ...passing(`the copy on ${standby.name} is not confirmed yet`) };
  // A node that has lost power counts as ready for a while, and its last report says "connected".
  const [witness, lost] = home.report?.isConnected === true ? [standby, home] : [home, standby];
  return {
    state: 'behind',
    reason: `${witness.name} has no contact with ${lost.name}`,
    remedy: `check that ${lost.name} is running; if it is, test the network with "shoal doctor"`,
  };
}

/**
 * The state for display, in which a current standby that has just lost its home is not `behind`.
 * Decisions use `standbyState`, because that home may be alive.
 */
export function shownStandbyState(view: StoreView, row: VolumeRow): StandbyState | undefined {
  const found = standbyState(view, row);
  if (found?.state !== 'behind') return found;
  const { home, standby } = sidesOf(view, row);
  const isHomeSilent = home.report?.isConnected === true && standby.report?.isConnected === false;
  if (!isHomeSilent || faultOf(standby) !== undefined) return found;
  if (!standbyGroup(view, row).every((one) => mayTakeOver(view, one))) return found;
  const reason = `${standby.name} has a current copy, and takes over unless ${home.name} responds`;
  return { state: 'waiting', ...passing(reason) };
}

function sidesOf(view: StoreView, row: VolumeRow): Sides {
  const { home, standby } = liveReports(view, row);
  return {
    row,
    home: { name: homeName(view, row), node: homeNode(view, row), report: home },
    standby: { name: standbyName(view, row), node: standbyNode(view, row), report: standby },
  };
}

function passing(reason: string): Fault {
  return { reason, remedy: '' };
}

function isAway({ node }: Side): boolean {
  return !nodeIs(node, 'connected');
}

function absenceOf({ name, node }: Side): Fault {
  if (node === undefined) return { reason: `${name} was removed`, remedy: `join ${name} again` };
  const reason = `${name} is ${nodeIs(node, 'suspect', 'down') ? 'down' : 'not connected'}`;
  return { reason, remedy: `bring back ${name}` };
}

/** What is wrong with one node or its copy, whatever the other does. */
function faultOf(side: Side): Fault | undefined {
  if (isAway(side)) return absenceOf(side);
  const { name, node, report } = side;
  const remedy = `check the disk of ${name}`;
  if (report?.wait === 'copy-missing') return { reason: `the copy on ${name} is missing`, remedy };
  if (report?.disk === 'Diskless' && !isSettingUp(report))
    return { reason: `the copy on ${name} has failed`, remedy };
  const error = report?.error || (report?.disk ? '' : node?.status.description?.standby?.error);
  return error ? { reason: `${name} reports: ${error}`, remedy: `repair ${name}` } : undefined;
}

/** A copy has no disk while it is set up or steps down. If its disk does not attach, its node reports an error. */
function isSettingUp({ disk, error, isConnected, isServing, holdsWrites }: PairReport): boolean {
  return disk === 'Diskless' && error === '' && !isConnected && !isServing && !holdsWrites;
}

function override(view: StoreView, row: VolumeRow, side: Side): string {
  return `accept that writes may be lost and run "shoal volume standby promote ${shellQuote(row.id)} ${nodeRefOf(view, side.node?.id)}"`;
}

function withoutHome(view: StoreView, { row, home, standby }: Sides): Fault {
  const { reason, remedy } = absenceOf(home);
  const fault = faultOf(standby);
  if (fault !== undefined)
    return { reason: `${reason}, and ${fault.reason}`, remedy: `${remedy}, and ${fault.remedy}` };
  const blocker = [row, ...standbyGroup(view, row)].find(
    (one) => one.home.standby?.nodeId !== standby.node?.id || !mayTakeOver(view, one),
  );
  const outlook = standby.report?.wait === 'barred' ? 'cannot run its services' : 'is taking over';
  if (blocker === undefined) return passing(`${reason}, and ${standby.name} ${outlook}`);
  const copy = `the copy ${blocker === row ? '' : `of ${blocker.id} `}on ${standby.name}`;
  if (liveReports(view, blocker).standby?.disk === 'Inconsistent')
    return { reason: `${reason}, and ${copy} is incomplete`, remedy };
  return {
    reason: `${reason}, and ${copy} ${doubtAbout(view, blocker)}`,
    remedy: `${remedy}, or ${override(view, row, standby)}`,
  };
}

function doubtAbout(view: StoreView, row: VolumeRow): string {
  if (isDifferent(row))
    return 'may be damaged, and lacks the writes since the copies were found to differ';
  return row.home.standby?.isInSync === true && whyUntrusted(view, row)
    ? 'has not been verified'
    : 'may lack the latest writes';
}

/** True when the standby's copy is provably current. */
function mayTakeOver(view: StoreView, row: VolumeRow): boolean {
  const pair = row.home.standby;
  const report = liveReports(view, row).standby;
  const isCurrent = pair?.isInSync === true && !pair.isDoubted && report?.disk === 'UpToDate';
  return isCurrent && whyUntrusted(view, row) === undefined;
}

/** Returns why a home that has a session takes no writes. */
function whyUnserved(view: StoreView, { row, home, standby }: Sides): Fault | undefined {
  const { report, name } = home;
  const fault = faultOf(home);
  const pair = row.home.standby;
  if (pair?.isHandingOver === true)
    return fault ?? passing(`${name} is handing over to ${standby.name}`);
  if (report?.isServing === true && !report.holdsWrites) return undefined;
  const isIntact = mayTakeOver(view, row);
  if (isIntact && standby.report?.isConnected === false && report?.isServing !== true)
    return passing(`${standby.name} is taking over from ${name}`);
  if (fault !== undefined) {
    const isWhole = ['UpToDate', 'Consistent', 'Outdated'].includes(standby.report?.disk ?? '');
    const other = isWhole && !isIntact ? `, or ${override(view, row, standby)}` : '';
    return { ...fault, remedy: fault.remedy + other };
  }
  if (report?.wait === 'split-brain') {
    const reason = `the copies on ${name} and ${standby.name} both have writes of their own`;
    const remedy = `decide which copy has the writes that matter. To keep that of ${name}, ${override(view, row, home)}; to keep the other, name ${standby.name}`;
    return { reason, remedy };
  }
  if (report?.wait === 'peer' || report?.wait === 'not-current') {
    const reason = `the copy on ${name} may lack the latest writes until it has met the one on ${standby.name}`;
    const other = faultOf(standby);
    return {
      reason: other ? `${reason}, and ${other.reason}` : reason,
      remedy: `${other?.remedy ?? 'wait until they have connected'}, or ${override(view, row, home)}`,
    };
  }
  if (report?.holdsWrites === true)
    return passing(`${name} holds writes until the managers know that it has lost ${standby.name}`);
  return passing(`${name} is mounting its copy`);
}
