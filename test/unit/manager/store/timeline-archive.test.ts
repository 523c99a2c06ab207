import { expect, test } from 'vitest';
import { createOp } from '../../../../manager/store/ops.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { captureSnapshot } from '../../../../manager/store/snapshot.ts';
import { maxTimelineSets, Timeline } from '../../../../manager/store/timeline.ts';
import { archiveBytes, categoryOf } from '../../../../manager/store/timeline-archive.ts';
import { newTimelineLine, newTimeStep } from '../../../../proto/gen/changeset.ts';
import { newCluster, newClusterLifecycle } from '../../../../proto/gen/objects.ts';
import { StoreFixture } from '../../../lib/manager/store-fixture.ts';

const lineOf = (actor, reason, table) =>
  newTimelineLine({ actor, reason, applied: true, changes: [`update ${table}/x status`] });

function storeAt(level) {
  const fixture = new StoreFixture();
  const value = newCluster({ id: 'c', lifecycle: newClusterLifecycle({ level }) });
  fixture.change({ id: 'first', actor: 'user:ann', ops: [createOp({ kind: 'cluster', value })] });
  return fixture;
}

test.each([
  ['user:ann', 'release 2 of stack shop started: no changes', 'stacks', 'people'],
  ['user:ann', 'service update: no changes', 'services', undefined],
  ['node:n1', 'node status', 'nodes', undefined],
  ['controller:restart', 'task failed', 'tasks', undefined],
  ['controller:restart', 'volume is moved, restored or backed up', 'tasks', undefined],
  ['controller:autoscale', 'autoscaling from 0 to 1 (woken by a request)', 'services', undefined],
  ['controller:backups', 'volume backup: data', 'volumes', undefined],
  ['controller:backups', 'backup stored: data', 'volumes', undefined],
  ['controller:backups', 'backup failed: data', 'volumes', 'incidents'],
  ['controller:certificates', 'certificate issued: a.test', 'certificates', undefined],
  ['controller:certificates', 'certificate failed: a.test', 'certificates', 'incidents'],
  ['controller:job', 'job failed', 'services', 'incidents'],
  ['controller:volumes', 'standby promoted: data on n2', 'volumes', 'incidents'],
])('%s, "%s" in %s is archived as %s', (actor, reason, table, category) => {
  expect(categoryOf(lineOf(actor, reason, table))).toBe(category);
});

test.each([
  [5, []],
  [6, ['first']],
])('level %i archives %j, and deduplicates only recent sets', (level, archived) => {
  const fixture = storeAt(level);
  for (let n = 0; n < maxTimelineSets; n += 1) fixture.apply({ actor: 'controller:job' });
  fixture.change({ timeStep: newTimeStep({ toMs: fixture.wallMs + 1000 }) });
  const { store } = fixture;
  expect(
    store
      .timeline()
      .slice(0, -maxTimelineSets)
      .map((line) => line.setId),
  ).toEqual(archived);
  expect([store.outcomeOf('first'), store.remembersSince(1)]).toEqual([undefined, false]);
});

const padding = 'x'.repeat(2000);

function archiveOf(lines) {
  const timeline = new Timeline();
  for (const [revision, line] of lines.entries())
    timeline.add({ ...line, revision, setId: `s${revision}`, traceId: padding }, { level: 6 });
  return timeline.lines().filter((line) => line.isArchived);
}

test.each([
  ['people', 'services', ['user:ann', 'service update'], ['user:ci', 'service update']],
  ['people', 'services', ['user:local', 'service update'], ['user:local', 'task access a exec']],
  ['nodes', 'nodes', ['node:n1', 'node status: down'], ['node:n2', 'node status: down']],
  [
    'incidents',
    'volumes',
    ['controller:volumes', 'volume failed over: a'],
    ['controller:volumes', 'volume backup failed: a'],
  ],
])('among %s (%s), %j outlasts a flood of %j', (category, table, rare, frequent) => {
  const kept = archiveOf(
    Array.from({ length: 5000 }, (_, n) => lineOf(...(n < 100 ? rare : frequent), table)),
  );
  expect(kept.filter((line) => line.revision < 100)).toHaveLength(100);
  expect(kept.length * padding.length).toBeLessThan(archiveBytes[category]);
});

test('many short-lived tokens leave by age', () => {
  const kept = archiveOf(
    Array.from({ length: 5000 }, (_, n) => lineOf(`user:${n % 50 && n}`, 'job run', 'services')),
  );
  expect(kept[0].revision).toBeGreaterThan(0);
  expect(kept.at(-1).revision - kept[0].revision).toBe(kept.length - 1);
});

test('a manager that loads a snapshot keeps the same lines as one that does not', () => {
  const steady = storeAt(6);
  const restarted = storeAt(6);
  const write = (count) => {
    for (let n = 0; n < count; n += 1)
      for (const fixture of [steady, restarted])
        fixture.apply({
          actor: ['user:a', 'user:b', 'user:c', 'controller:job', 'node:n1'][n % 5],
          reason: ['job failed', 'job completed', 'volume created'][n % 3],
          traceId: padding.repeat(n % 7 < 3 ? 0 : 10),
        });
  };
  write(700);
  const installer = new SnapshotInstaller();
  for (const cut = captureSnapshot(restarted.store); !cut.isDone;) {
    installer.feed(cut.encodeSlice(100));
    while (installer.step(100));
  }
  restarted.store.replace(installer.finish());
  write(100);
  const [kept, loaded] = [steady, restarted].map(({ store }) =>
    store.timeline().map((line) => [line.setId, line.isArchived]),
  );
  expect(loaded).toEqual(kept);
  expect(kept[0]).toEqual(['first', true]);
}, 60_000);
