import { limits } from '../../../common/pure/limits.ts';
import type { PeerReport } from '../../../proto/gen/node.ts';
import { noneDead, type DeadContainers } from './exclusions.ts';

/**
 * How long a peer's report of a stopped standalone container stays valid unless it is repeated.
 * Such a container can start while its daemon is down.
 */
const attachmentExpiryMs = 3.5 * limits.peerReportMs;

/** A node sends each peer a report at least once in this many periods. Conntrack forgets an idle UDP flow after 120 seconds. */
export const reportCyclePeriods = 10;
/** After this long without a report, a peer's alarms are no longer relied on. */
const alarmingExpiryMs = (reportCyclePeriods + 1) * limits.peerReportMs;

interface Row extends DeadContainers {
  readonly incarnation: number;
  readonly sequence: number;
  readonly receivedAtMs: number;
}

/** The newest report of dead containers from each peer. */
export class ReportTable {
  readonly #rows = new Map<string, Row>();
  readonly #alarming = new Set<string>();

  /** The dead containers that each peer has reported, by node id. */
  get reports(): ReadonlyMap<string, DeadContainers> {
    return this.#rows;
  }

  /** The peers whose alarms reach this node, as their recent reports show. */
  get alarming(): ReadonlySet<string> {
    return this.#alarming;
  }

  /**
   * Stores a peer's report, unless a newer one has already arrived. @returns true when the node's
   * dead containers have changed
   */
  take(nodeId: string, report: PeerReport, nowMs: number): boolean {
    const { incarnation, sequence } = report;
    const before = this.#rows.get(nodeId);
    if (before?.incarnation === incarnation && sequence < before.sequence) return false;
    const dead = {
      tasks: new Set(report.deadTasks.slice(0, limits.peerReportIds)),
      attachments: new Set(report.stoppedAttachments.slice(0, limits.peerReportIds)),
    };
    this.#rows.set(nodeId, { ...dead, incarnation, sequence, receivedAtMs: nowMs });
    this.#alarming.add(nodeId);
    return !isSameDead(before ?? noneDead, dead);
  }

  /** Drops the reports of former peers, and the attached containers of old reports. @returns true when a container is no longer reported, or `alarming` has changed */
  expire(peerIds: ReadonlySet<string>, nowMs: number): boolean {
    let isChanged = false;
    for (const [nodeId, row] of this.#rows) {
      const isStale = !peerIds.has(nodeId) || nowMs - row.receivedAtMs >= alarmingExpiryMs;
      if (isStale && this.#alarming.delete(nodeId)) isChanged = true;
      if (!peerIds.has(nodeId)) this.#rows.delete(nodeId);
      else if (nowMs - row.receivedAtMs < attachmentExpiryMs) continue;
      else this.#rows.set(nodeId, { ...row, attachments: noneDead.attachments });
      isChanged ||= row.attachments.size > 0;
    }
    return isChanged;
  }
}

export function isSameDead(one: DeadContainers, two: DeadContainers): boolean {
  return (
    one.tasks.symmetricDifference(two.tasks).size === 0 &&
    one.attachments.symmetricDifference(two.attachments).size === 0
  );
}
