// Tests the checker of an update's parallelism: only an unmet dependency lets an update replace all
// pending tasks at once, whatever its message says.
import { expect, test } from 'vitest';

import { NodeState, Table, TaskState, UpdateState } from '../../proto/gen/objects.ts';
import { RolloutRules } from './checks/rollout-rules.ts';

const service = (id, labels, lifecycle?) => ({
  id,
  current: { version: 5, writtenAtMs: 0, spec: { name: id, labels: new Map(labels) } },
  lifecycle,
});

const task = (of, slot, more) => ({
  id: `${of.id}.${slot}`,
  serviceId: of.id,
  slot,
  revision: of.current,
  nodeId: '',
  error: '',
  desiredState: TaskState.running,
  reportedState: TaskState.pending,
  ...more,
});

/** `api` depends on `db`, which runs from `healthyAtMs` on. At 10 s the update of `api` takes two slots. */
function complaints(message, healthyAtMs) {
  const found = [];
  const rules = new RolloutRules(
    (rule) => found.push(rule),
    () => undefined,
    true,
  );
  const commit = (table, updatedAtMs, ...rows) => {
    for (const row of rows) rules.note({ table, key: row.id, after: { ...row, updatedAtMs } });
    rules.endOfSet();
  };
  const status = { updateState: UpdateState.updating, specVersion: 5, failedSlots: [], message };
  const db = service('db', []);
  const api = service('api', [['shoal.depends-on', 'db']], status);
  commit(Table.nodes, 0, { id: 'n1', status: { state: NodeState.nodeReady } });
  commit(Table.services, 0, db, api);
  if (healthyAtMs !== undefined)
    commit(
      Table.tasks,
      healthyAtMs,
      task(db, 1, { nodeId: 'n1', reportedState: TaskState.running }),
    );
  commit(Table.tasks, 10_000, task(api, 1, { byUpdate: true }), task(api, 2, { byUpdate: true }));
  return found;
}

test.each([
  ['is unmet', 'update in progress', undefined, []],
  ['was met between the decision and its commit', 'update in progress', 9500, []],
  ['has long been met', 'update waiting for db to be healthy', 1000, ['T7']],
])('a dependency that %s, with the message %j', (_, message, healthyAtMs, expected) => {
  expect(complaints(message, healthyAtMs)).toEqual(expected);
});
