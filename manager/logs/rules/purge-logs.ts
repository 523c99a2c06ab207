import { keepMsMax } from '../../../common/pure/logs/log-retention.ts';
import { newLogPurge, newLogPurgeSpec, Table } from '../../../proto/gen/objects.ts';
import type { Draft } from '../../store/decider.ts';
import { isDown } from '../../store/node-status.ts';
import { createOp, deleteOp, homeOf, putOp, readOf } from '../../store/ops.ts';
import type { IncidentRow } from '../../store/tables/incidents.ts';
import type { StoreView } from '../../store/view.ts';

/** Every node's topology lists the purges. */
const purgesMax = 2000;
const prunedAtOnce = 4;

/**
 * Makes every node delete what it keeps, or would yet keep, of the stack's present and earlier tasks. A node that is down does so when it returns.
 * It also drops the oldest purges, once their logs would have expired, no node can have missed them, and they hide no incident.
 */
export function purgeLogs(view: StoreView, stack: string): Pick<Draft, 'ops' | 'reads'> {
  const spec = newLogPurgeSpec({ revision: view.revision, atMs: view.clusterMs });
  const own = view.row(Table.logPurges, stack);
  const others = view.rows(Table.logPurges).filter(({ id }) => id !== stack);
  const isSpent = (id: string, atMs: number): boolean =>
    atMs + keepMsMax < view.clusterMs &&
    !view.nodes().some(isDown) &&
    !view
      .rows(Table.incidents)
      .some((row) => row.record.stack === id && isPurgedIncident(view, row));
  const old = others
    .toSorted((one, other) => one.spec.revision - other.spec.revision)
    .slice(0, prunedAtOnce)
    .filter((one, index) => others.length - index >= purgesMax || isSpent(one.id, one.spec.atMs));
  const write = own
    ? putOp({ ...homeOf.logPurgeSpec, key: stack }, { kind: 'logPurgeSpec', value: spec })
    : createOp({ kind: 'logPurge', value: newLogPurge({ id: stack, spec }) });
  return {
    ops: [write, ...old.map(({ id }) => deleteOp(Table.logPurges, id))],
    reads: [own ?? { id: stack, specVersion: 0 }, ...old].map(({ id, specVersion }) =>
      readOf({ ...homeOf.logPurgeSpec, key: id }, specVersion),
    ),
  };
}

/** True for an incident from before its stack's purge, also if it was reported later. A later stack of that name has no claim to it. */
export function isPurgedIncident(view: StoreView, { record, rowVersion }: IncidentRow): boolean {
  const purge = view.row(Table.logPurges, record.stack)?.spec;
  return purge !== undefined && (rowVersion <= purge.revision || record.atMs < purge.atMs);
}
