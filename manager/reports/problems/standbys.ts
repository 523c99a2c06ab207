// The problems of volumes with a standby. A pair that waits for a person is among the holds of volume-problems.ts.
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { missingDrbdText } from '../../../common/pure/host/newest-kernel.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import { nodeName, nodeRefOf } from '../../specs/nodes/names.ts';
import { isOfStopped } from '../../stacks/rules/stopped.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { takeoverObstacle, whyNoTakeover } from '../../standby/placement/takeover.ts';
import { unmetStandbys } from '../../standby/placement/unmet-standbys.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import { boundUses } from '../../volumes/rules/mounts.ts';
import { failedPairing } from '../../standby/rules/begin.ts';
import { pairFigures } from '../../standby/rules/figures.ts';
import { activeStandby, liveReports, standbyName } from '../../standby/rules/pairs.ts';
import { pairsOn } from '../../standby/rules/room.ts';
import { standbyState, type StandbyState } from '../../standby/rules/state.ts';
import { isDifferent, whyUntrusted } from '../../standby/rules/trust.ts';
import { slotsBoundTo, volumeRow } from '../../volumes/rules/users.ts';
import { nodeSubject, volumeSubject, type Finding, type ProblemSources } from './finding.ts';
import { isDown } from '../../store/node-status.ts';

const nearlyFullPercent = 85;
/** How long a takeover, a hand-over or a mount may take. */
const patienceMs = 60_000;
const mebibyte = 1024 * 1024;

type PairFinding = Omit<Finding, 'subject'>;

export function standbyFindings(sources: ProblemSources): readonly Finding[] {
  const { view } = sources;
  return view.rows(Table.volumes).flatMap((row) => {
    const state = standbyState(view, row);
    if (state === undefined) return [];
    return [
      ...ofState(sources, row, state),
      ...ofReports(view, row, state),
      ...nearlyFull(view, row),
      ...ofCheck(view, row),
    ].map((finding) => ({ ...finding, subject: volumeSubject(row.id) }));
  });
}

export function missingStandbyFindings({ view }: ProblemSources): readonly Finding[] {
  return unmetStandbys(view).map(({ volume, reason, remedy }) => ({
    kind: 'standby-missing',
    subject: volumeSubject(volume),
    cause: reason,
    remedy,
  }));
}

/** True for a failed conversion whose label has the problem too. */
export function repeatsMissingStandby(
  { view }: ProblemSources,
  one: Finding,
  all: readonly Finding[],
): boolean {
  const { ID } = one.subject;
  if (one.kind !== 'volume-operation-failed' || !failedPairing(volumeRow(view, ID))) return false;
  return all.some(({ kind, subject }) => kind === 'standby-missing' && subject.ID === ID);
}

function ofState(sources: ProblemSources, row: VolumeRow, found: StandbyState): PairFinding[] {
  const { view } = sources;
  const { state, reason, remedy } = found;
  const { id, home } = row;
  const standby = standbyName(view, row);
  const obstacle = state === 'in-sync' ? takeoverObstacle(view, row) : undefined;
  if (obstacle !== undefined) {
    const cause = `the standby of volume ${id} on ${standby} could not take over: ${obstacle.why}`;
    return [{ kind: 'standby-unfit', cause, remedy: obstacle.remedy }];
  }
  if (state === 'in-sync' || (state === 'behind' && isDifferent(row))) return [];
  const isHomeDown = isDown(homeNode(view, row));
  const isHomeLost = isHomeDown || liveReports(view, row).standby?.wait === 'barred';
  const bar = state === 'waiting' && remedy === '' && isHomeLost && whyNoTakeover(view, row);
  if (bar) {
    const here = homeName(view, row);
    const cause = `volume ${id} is unavailable, because ${here} ${isHomeDown ? 'is down' : 'does not serve it'}, and its standby on ${standby} cannot take over: ${bar.why}`;
    return [{ kind: 'volume-waiting', cause, remedy: `bring back ${here}, or ${bar.remedy}` }];
  }
  if (state === 'waiting' || state === 'removing')
    return remedy === '' ? unfinished(sources, row, found) : [];
  if (state === 'creating') {
    const cause = `volume ${id} does not get its standby, because ${reason}`;
    return remedy === '' ? [] : [{ kind: 'standby-failing', cause, remedy }];
  }
  const { resyncPercent } = pairFigures(view, row);
  const progress = resyncPercent === undefined ? '' : ` (${resyncPercent}%)`;
  const { failedOverAtMs = 0, sinceMs, isInSync } = home.standby ?? {};
  const failover =
    failedOverAtMs > 0 && failedOverAtMs === sinceMs && isInSync === false
      ? `failed over from ${standbyName(view, row)} to ${homeName(view, row)}, and `
      : '';
  return [
    {
      kind: 'standby-behind',
      cause: `volume ${id} ${failover}has only one current copy, because ${reason}${progress}`,
      remedy: remedy || 'keep both nodes running until "shoal volume ls" shows in-sync',
      sinceMs: isInSync === false ? sinceMs : undefined,
    },
  ];
}

function ofCheck(view: StoreView, row: VolumeRow): PairFinding[] {
  const { check } = row.home.standby ?? {};
  const doubt = isDifferent(row) ? whyUntrusted(view, row) : undefined;
  if (doubt !== undefined) {
    const cause = `volume ${row.id} cannot fail over: ${doubt.why}. Shoal keeps the standby's copy as it is`;
    return [{ kind: 'standby-differs', cause, remedy: doubt.remedy }];
  }
  if (!check?.error) return [];
  const cause = `the copies of volume ${row.id} cannot be compared: ${check.error}`;
  return [
    { kind: 'standby-failing', cause, remedy: 'see "dmesg" on that node; Shoal retries by itself' },
  ];
}

export function nextKernelFindings({ view }: ProblemSources): readonly Finding[] {
  return view.nodes().flatMap((node) => {
    const kernel = node.status.description?.standby?.kernelWithoutDrbd;
    if (!kernel || pairsOn(view, node.id).length === 0) return [];
    const { cause, remedy } = missingDrbdText(kernel);
    return {
      kind: 'next-kernel-lacks-drbd',
      subject: nodeSubject(node),
      cause: `on node ${nodeName(node)}, ${cause}`,
      remedy,
    };
  });
}

/** A state that should have ended by itself. */
function unfinished(
  { view, nowMs }: ProblemSources,
  row: VolumeRow,
  { reason }: StandbyState,
): PairFinding[] {
  const { id, home, operation } = row;
  const sinceMs = Math.max(
    home.sinceMs,
    // Every report of the node renews its time, so a task that has waited for longer counts instead.
    Math.min(homeNode(view, row)?.updatedAtMs ?? 0, oldestWaitMs(view, id)),
    operation?.stoppedAtMs ?? 0,
    operation?.endedAtMs ?? 0,
  );
  if (nowMs - sinceMs < patienceMs || pairFigures(view, row).holdsWrites) return [];
  const cause = `volume ${id} is still unavailable: ${reason || 'its standby is being removed'}`;
  const remedy = `see "journalctl -u shoal" on ${homeName(view, row)} and ${standbyName(view, row)}`;
  return [{ kind: 'volume-waiting', cause, remedy, sinceMs }];
}

/** The creation time of the volume's oldest task that has yet to start, or infinity. */
function oldestWaitMs(view: StoreView, volume: string): number {
  return [...new Set(slotsBoundTo(view, volume).map(({ service }) => service.id))]
    .flatMap((id) => view.tasksOfService(id))
    .filter((task) => isLive(task) && task.reportedState < TaskState.running)
    .filter((task) => !isOfStopped(view, task))
    .filter((task) => boundUses(view, task).some(({ name }) => name === volume))
    .reduce((oldestMs, { createdAtMs }) => Math.min(oldestMs, createdAtMs), Infinity);
}

/** What the nodes report, unless the state's reason has it. */
function ofReports(view: StoreView, row: VolumeRow, { reason }: StandbyState): PairFinding[] {
  const { home, standby } = liveReports(view, row);
  const here = homeName(view, row);
  const there = standbyName(view, row);
  const findings: PairFinding[] = [];
  if (home?.holdsWrites === true)
    findings.push({
      kind: 'volume-writes-held',
      cause: `every write to volume ${row.id} waits, because ${here} has lost its standby on ${there} and may not write alone yet`,
      remedy: `writes continue once ${here} reaches ${there} or a majority of the managers; see "shoal doctor"`,
    });
  if (home?.isReadOnly === true)
    findings.push({
      kind: 'volume-read-only',
      cause: `the file system of volume ${row.id} on ${here} has become read-only after an error`,
      remedy: `"dmesg" on ${here} names the error; "shoal volume move ${shellQuote(row.id)} ${nodeRefOf(view, row.home.standby?.nodeId)}" mounts the volume again on its standby`,
    });
  for (const [name, report] of [
    [here, home],
    [there, standby],
  ] as const) {
    if (
      report === undefined ||
      report.isReadOnly ||
      report.error === '' ||
      reason.includes(report.error)
    )
      continue;
    findings.push({
      kind: 'standby-failing',
      cause: `the copy of volume ${row.id} on ${name} has an error: ${report.error}`,
      remedy: `see "journalctl -u shoal" and "dmesg" on ${name}; the node retries by itself`,
    });
  }
  return findings;
}

function nearlyFull(view: StoreView, row: VolumeRow): PairFinding[] {
  const pair = activeStandby(row);
  const { usedPercent = 0 } = pairFigures(view, row);
  if (pair === undefined || usedPercent < nearlyFullPercent) return [];
  const bytes = liveReports(view, row).home?.sizeBytes || pair.sizeBytes;
  const mebibytes = Math.ceil((1.5 * pair.sizeBytes) / mebibyte);
  const size = mebibytes < 1024 ? `${mebibytes}M` : `${Math.ceil(mebibytes / 1024)}G`;
  const cause = `volume ${row.id} has used ${usedPercent}% of its ${humanBytes(bytes)}`;
  const remedy =
    bytes < pair.sizeBytes
      ? `it grows to ${humanBytes(pair.sizeBytes)} once both nodes are connected and have reserved the space`
      : `run "shoal volume standby grow ${shellQuote(row.id)} ${size}"`;
  return [{ kind: 'volume-nearly-full', cause, remedy }];
}
