import { asId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { IncidentKind, newIncident, newIncidentRecord, Table } from '../../../proto/gen/objects.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import { hasQuorum } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderWriterParts } from '../../leader/leader-writer.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { createOp, deleteOp, homeOf, putOp } from '../../store/ops.ts';
import { incidentKeys, type IncidentRow } from '../../store/tables/incidents.ts';
import type { StoreView } from '../../store/view.ts';
import { incidentsMax, surplusIncidents } from '../timeline/incident-bounds.ts';
import { listProblems, type ProblemSource } from './list-problems.ts';
import { settleMs } from './problem-tracker.ts';
import { clipped } from './text.ts';

const pollMs = 10_000;
/** In a large cluster, the pause grows to this multiple of the time that the list takes, up to `pollMsMax`. */
const pauseFactor = 50;
const pollMsMax = 60_000;
const causeBytesMax = 400;

type ProblemRecorderParts = LeaderWriterParts & ProblemSource;

/**
 * Writes the beginning and the end of each problem into the timeline, during one leader term, and keeps all incidents
 * within their bounds. A change counts once two lists in a row have it.
 */
export class ProblemRecorder {
  readonly #parts: ProblemRecorderParts;
  readonly #writer: LeaderWriter;
  /** The changes of the last list, by their key in `changesOf`, with the time of the first list that showed each. */
  #changedAtMs: ReadonlyMap<string, number> = new Map();
  /** The causes with which those problems began. A later cause may tell of later events. */
  #firstCauses: ReadonlyMap<string, string> = new Map();

  constructor(parts: ProblemRecorderParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'problems');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    for (let pauseMs = settleMs - pollMs; ;) {
      await clock.sleep(pauseMs, signal);
      const startMs = clock.nowMs();
      const problems = await listProblems(this.#parts);
      pauseMs = Math.min(pollMsMax, Math.max(pollMs, pauseFactor * (clock.nowMs() - startMs)));
      if (problems) await this.#record(problems, signal);
    }
  }

  async #record(listed: readonly Problem[], signal: AbortSignal): Promise<void> {
    const { proposer } = this.#parts;
    const problems = listed.map((one) => ({
      ...one,
      Cause: this.#firstCauses.get(one.ID) ?? one.Cause,
    }));
    const before = this.#changedAtMs;
    const { nowMs } = this.#writer;
    const changed = [...changesOf(proposer.view, problems, nowMs).keys()];
    this.#changedAtMs = new Map(changed.map((id) => [id, before.get(id) ?? nowMs]));
    this.#firstCauses = new Map(
      problems.filter(({ ID }) => this.#changedAtMs.has(ID)).map(({ ID, Cause }) => [ID, Cause]),
    );
    const opsOf = (view: StoreView): readonly Op[] =>
      [
        ...[...changesOf(view, problems, nowMs)].flatMap(([id, opAt]) => {
          const atMs = before.get(id);
          return atMs === undefined ? [] : opAt(Math.min(atMs, nowMs));
        }),
        ...surplusIncidents(view).map(({ id }) => deleteOp(Table.incidents, id)),
      ].slice(0, limits.deciderChunkOps);
    // After the barrier, the store has every earlier write, also one whose outcome was unknown.
    while (opsOf(proposer.view).length > 0 && (await hasQuorum(this.#parts, signal))) {
      const write = { reason: 'incident upkeep', reads: [], ops: opsOf(proposer.view) };
      if (write.ops.length === 0 || (await this.#writer.submit(write, signal)).kind !== 'done')
        return;
    }
  }
}

/**
 * For each problem that has begun or ended, the operation that records this, given when the change was first seen.
 * A beginning has the problem's id as its key and an end the record's, so that neither inherits the other's time.
 */
function changesOf(
  view: StoreView,
  problems: readonly Problem[],
  nowMs: number,
): ReadonlyMap<string, (seenAtMs: number) => Op> {
  const rows = view.rowsBy(Table.incidents, incidentKeys.ofKind(IncidentKind.incidentProblem));
  const stored = Map.groupBy(rows, ({ record }) => record.problemId);
  const open = rows.filter(isOpen);
  const listed = new Set(problems.map(({ ID }) => ID));
  const changes = new Map<string, (seenAtMs: number) => Op>();
  for (const { id, record } of open.filter((row) => !listed.has(row.record.problemId)))
    changes.set(id, (seenAtMs) => {
      const value = { ...record, endedAtMs: Math.max(seenAtMs, record.atMs + 1) };
      return putOp({ ...homeOf.incidentRecord, key: id }, { kind: 'incidentRecord', value });
    });
  const begun = problems.filter(({ ID }) => !stored.get(ID)?.some(isOpen));
  for (const problem of begun.slice(0, Math.max(0, incidentsMax - open.length)))
    changes.set(problem.ID, (seenAtMs) => {
      const sinceMs = Math.min(seenAtMs, parseRfc3339(problem.Since) ?? seenAtMs);
      // A problem that returns may still name the start of its first occurrence.
      const isStale = stored.get(problem.ID)?.some(({ record }) => record.endedAtMs >= sinceMs);
      return beginning(view, problem, `${problem.ID}@${nowMs}`, isStale ? seenAtMs : sinceMs);
    });
  return changes;
}

function isOpen({ record }: IncidentRow): boolean {
  return record.endedAtMs === 0;
}

function beginning(view: StoreView, problem: Problem, id: string, atMs: number): Op {
  const { Type, ID, Name } = problem.Subject;
  const service = Type === 'service' ? view.service(asId<'service'>(ID)) : undefined;
  const record = newIncidentRecord({
    kind: IncidentKind.incidentProblem,
    problemId: problem.ID,
    atMs: Math.max(1, Math.floor(atMs)),
    name: Name,
    cause: clipped(problem.Cause, causeBytesMax),
    ...(Type === 'service' && { serviceId: ID, serviceName: Name }),
    nodeId: Type === 'node' ? ID : '',
    stack: Type === 'stack' ? ID : service ? stackOf(service.current.spec) : '',
  });
  return createOp({ kind: 'incident', value: newIncident({ id, record }) });
}
