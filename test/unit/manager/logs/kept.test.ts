// The logs of tasks that the store no longer knows.
import { expect, test } from 'vitest';

import { logKeepingOf } from '../../../../manager/logs/rules/log-keeping.ts';
import { maxLogReads } from '../../../../manager/logs/broker/limits.ts';
import { surveyKeptLogs } from '../../../../manager/logs/kept-logs.ts';
import { purgeLogs } from '../../../../manager/logs/rules/purge-logs.ts';
import { keepMsMax } from '../../../../common/pure/logs/log-retention.ts';
import { newKeptLog, newKeptLogList } from '../../../../proto/gen/logs.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { containerOf, LogRig } from '../../../lib/worker/log-rig.ts';

test.each([false, true])(
  'more than can be read at once come in order (follow: %s)',
  async (follow) => {
    await using rig = new LogRig();
    const kept = [];
    for (let index = 0; index < maxLogReads + 20; index++) {
      const taskId = `t${index}`;
      const nodeId = index % 2 ? 'one' : 'two';
      await rig.container(taskId, nodeId);
      rig.at(nodeId).engine.write(containerOf(taskId), 'said');
      rig.at(nodeId).engine.exitContainer(containerOf(taskId), 0);
      kept.push({
        ...newKeptLog({ taskId, serviceId: 'web', firstMs: rig.clock.wallMs() }),
        nodeId,
      });
      await rig.clock.advance(10);
    }
    const client = await rig.read(
      { follow },
      { kind: 'services', ids: ['web'], kept: kept.toReversed() },
    );
    await rig.clock.advance(60_000);
    expect([client.texts, client.missing]).toEqual([
      kept.map(({ taskId }) => `${taskId} said`),
      [],
    ]);
  },
);

async function surveyed() {
  const rig = new ReleasesRig();
  await rig.deploy({ web: {} });
  const survey = (answer, view = rig.view) =>
    surveyKeptLogs(
      { view, channelTo: () => ({ unary: answer }), signal: new AbortController().signal },
      { stack: 'shop', serviceIds: [], names: [] },
    );
  return { rig, survey };
}

test('a stack gets no log that is purged, of another stack, or of a service that has passed to one', async () => {
  const { rig, survey } = await surveyed();
  const specVersion = rig.view.revision + 1;
  rig.fixture.change(purgeLogs(rig.view, 'shop'));
  const logs = [
    { taskId: 'own', stack: 'shop', specVersion },
    { taskId: 'purged', stack: 'shop', specVersion: specVersion - 1 },
    { taskId: 'foreign', stack: 'blog', specVersion },
    { taskId: 'passed', stack: 'shop', specVersion, serviceId: rig.view.services()[0].id },
  ].map(newKeptLog);
  const found = await survey(async () => newKeptLogList({ logs }));
  expect(new Set(found.logs.map(({ taskId }) => taskId))).toEqual(new Set(['own']));
});

test('a purge is forgotten once its logs would have expired', async () => {
  const { rig } = await surveyed();
  const purge = (stack) => {
    rig.fixture.change(purgeLogs(rig.view, stack));
    return rig.view.rows(Table.logPurges).map(({ id }) => id);
  };
  expect([purge('a'), purge('a'), purge('b')]).toEqual([['a'], ['a'], ['a', 'b']]);
  const later = { level: rig.view.level, clusterMs: rig.view.clusterMs + keepMsMax + 1 };
  const view = {
    ...later,
    row: () => undefined,
    rows: (table) => rig.view.rows(table),
    nodes: () => [],
  };
  expect(purgeLogs(view, 'c').ops.map(({ op }) => op.kind)).toEqual(['create', 'delete', 'delete']);
});

test("a node is asked to keep its tasks' logs", async () => {
  const { rig } = await surveyed();
  const [task] = rig.view.tasks();
  expect(logKeepingOf(rig.view, task)).toMatchObject({
    keepMs: 7 * 86_400_000,
    maxBytes: 100 * 2 ** 20,
  });
});
