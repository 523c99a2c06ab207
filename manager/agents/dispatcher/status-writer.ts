import type { Clock } from '../../../common/ports/clock.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId, type SetId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { encodeOp, type Op, type Read } from '../../../proto/gen/changeset.ts';
import type { TaskReport } from '../../../proto/gen/dispatcher.ts';
import {
  encodeNodeDescription,
  Impairment,
  type NodeMachines,
} from '../../../proto/gen/objects.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import { homeOf, readOf } from '../../store/ops.ts';
import { nodeStatusReason, machinesReason } from '../../reports/timeline/reasons.ts';
import { withEarlierFiles } from '../../lifecycle/kept-database.ts';
import { incidentOps } from './incident-reports.ts';
import { identityChange } from './slot-identity.ts';
import { nodeStatusOp, planReports, type SeenStatus } from './status-reports.ts';
import { machinesChange } from '../../store/node-machines.ts';
import type { NodeRow } from '../../store/rows.ts';
import { lostCopies } from '../../volumes/rules/assigned.ts';

/** Encoded size of a node's description, which every manager stores. */
export const maxNodeDescriptionBytes = 65_536;

/** How often a status report is planned again after concurrent changes to the store. */
const attemptsMax = 8;

export interface StatusWriterParts {
  readonly proposer: ProposerPort;
  readonly newSetId: () => SetId;
  readonly clock: Pick<Clock, 'wallMs'>;
}

interface NodeChange {
  readonly nodeId: NodeId;
  readonly reason: string;
  readonly term: number;
  readonly reads: readonly Read[];
}

/**
 * Writes node and task statuses as change sets of the actor `node:<id>`. Each call resolves after
 * the commit.
 */
export class StatusWriter {
  readonly #parts: StatusWriterParts;

  constructor(parts: StatusWriterParts) {
    this.#parts = parts;
  }

  /**
   * Writes a node's status. Does nothing if the node is unknown or the status is unchanged.
   * @param term the leader's term when the leader sets the status; the write then requires that
   *   term and an unchanged status version. Undefined for the node's own report, which is
   *   unconditional.
   * @throws ShoalError as `report` does; `limitExceeded` if the description is too large;
   *   `outOfSequence` if the leader's write conflicted
   */
  async setStatus(
    nodeId: NodeId,
    status: SeenStatus,
    signal: AbortSignal,
    term?: number,
  ): Promise<void> {
    const { description } = status;
    if (description && encodeNodeDescription(description).length > maxNodeDescriptionBytes)
      throw new ShoalError('limitExceeded', 'the description of the node is too long');
    const { view } = this.#parts.proposer;
    const whole = withEarlierFiles(view, nodeId, description);
    const op = nodeStatusOp(view, nodeId, { ...status, description: whole });
    if (op === undefined) return;
    const version = view.node(nodeId)?.statusVersion ?? 0;
    const reads =
      term === undefined ? [] : [readOf({ ...homeOf.nodeStatus, key: nodeId }, version)];
    const lost = lostCopies(view, view.node(nodeId), description?.volumes);
    const reason = nodeStatusReason(view.node(nodeId)?.status, op, lost);
    await this.#submit({ nodeId, reason, term: term ?? 0, reads }, [op], signal);
  }

  /** @throws ShoalError as `report` does; `outOfSequence` after a concurrent change */
  async setMachines(node: NodeRow, machines: NodeMachines, signal: AbortSignal): Promise<void> {
    const { reads, ops } = machinesChange(node, machines);
    const reason = machinesReason(node.machines, machines);
    await this.#submit({ nodeId: node.id, reason, term: 0, reads }, ops, signal);
  }

  differsOnlyInWarnings(nodeId: NodeId, status: SeenStatus): boolean {
    const { view } = this.#parts.proposer;
    const {
      warnings = [],
      taskWarnings = new Map(),
      diskNearlyFull = false,
      impairment = Impairment.unimpaired,
      paths,
      memoryPressure,
      standby,
      replacedLibraries = [],
      rebootRequired = false,
    } = view.node(nodeId)?.status.description ?? {};
    const description = status.description && {
      ...status.description,
      warnings,
      taskWarnings,
      diskNearlyFull,
      impairment,
      paths,
      memoryPressure,
      standby,
      replacedLibraries,
      rebootRequired,
      listeners: undefined,
    };
    const whole = withEarlierFiles(view, nodeId, description);
    return nodeStatusOp(view, nodeId, { ...status, description: whole }) === undefined;
  }

  /**
   * Writes the task statuses and incidents that a node reported. Returns the ids of the tasks that are not
   * assigned to it.
   * @throws ShoalError `notLeader`, `tooBusy` or `unknownOutcome` (the agent must retry);
   *   `conflict` if every attempt was rejected
   */
  async report(
    nodeId: NodeId,
    reports: readonly TaskReport[],
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const { proposer, clock } = this.#parts;
    const nowMs = Math.floor(clock.wallMs());
    await this.#recordIdentities(nodeId, reports, signal);
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const { ops: statuses, unknown } = planReports(proposer.view, nodeId, reports);
      const ops = [...statuses, ...incidentOps(proposer.view, nodeId, reports, nowMs)];
      if (ops.length === 0) return unknown;
      const change = { nodeId, reason: 'status report', term: 0, reads: [] };
      for (const part of setsOf(ops)) await this.#submit(change, part, signal);
      // The next attempt plans again: it covers rejected operations (a task was removed meanwhile),
      // or finds nothing left.
    }
    throw new ShoalError('conflict', 'the reported tasks keep changing; retry the report');
  }

  /** @throws ShoalError `outOfSequence` after a concurrent change; the agent then repeats its report */
  async #recordIdentities(
    nodeId: NodeId,
    reports: readonly TaskReport[],
    signal: AbortSignal,
  ): Promise<void> {
    for (const { taskId, identity } of reports) {
      const { view } = this.#parts.proposer;
      const task = identity && view.task(asId<'task'>(taskId));
      if (identity === undefined || task?.nodeId !== nodeId) continue;
      const { reads = [], ops } = identityChange(view, task, identity) ?? {};
      if (ops) await this.#submit({ nodeId, reason: 'status report', term: 0, reads }, ops, signal);
    }
  }

  /** Submits one change set. A conflict is an error only if the change set has a read condition. */
  async #submit(
    { nodeId, ...change }: NodeChange,
    ops: readonly Op[],
    signal: AbortSignal,
  ): Promise<void> {
    const id = this.#parts.newSetId();
    const actor = { kind: 'node', nodeId } as const;
    const outcome = await this.#parts.proposer.submit(
      { ...change, id, actor, traceId: id, claims: [], ops },
      signal,
    );
    switch (outcome.kind) {
      case 'done':
        return;
      case 'refused':
        if (outcome.refusal.kind === 'invalid')
          throw new ShoalError('internal', `the change is not valid: ${outcome.refusal.message}`);
        if (change.reads.length === 0) return;
        throw new ShoalError('outOfSequence', 'the node status has changed since it was read');
      case 'dropped':
        throw new ShoalError(
          outcome.reason === 'tooBusy' || outcome.reason === 'diskFull' ? 'tooBusy' : 'notLeader',
          'the status change was not accepted',
        );
      case 'unknown':
        throw new ShoalError('unknownOutcome', 'the change may or may not have been made');
    }
  }
}

/**
 * Splits operations into as few change sets as the limits allow. Operations use at most half of
 * `limits.setBytes`.
 */
function setsOf(ops: readonly Op[]): Op[][] {
  const sets: Op[][] = [];
  let set: Op[] = [];
  let bytes = 0;
  for (const op of ops) {
    const opBytes = encodeOp(op).length;
    if (set.length === limits.setOps || (set.length > 0 && bytes + opBytes > limits.setBytes / 2)) {
      sets.push(set);
      set = [];
      bytes = 0;
    }
    set.push(op);
    bytes += opBytes;
  }
  if (set.length > 0) sets.push(set);
  return sets;
}
