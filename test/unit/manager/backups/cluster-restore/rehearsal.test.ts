import { expect, test, vi } from 'vitest';

import { systemCalendar } from '../../../../../common/platform/calendar.ts';
import { concatBytes } from '../../../../../common/pure/text/bytes.ts';
import { newId } from '../../../../../common/pure/ids.ts';
import { seededRandom } from '../../../../../common/pure/random.ts';
import { separateFromOriginal } from '../../../../../manager/backups/cluster-restore/rehearsal.ts';
import {
  loadBackupState,
  takeOver,
} from '../../../../../manager/backups/cluster-restore/takeover.ts';
import { encodeSnapshot } from '../../../../../manager/backups/cluster/take-backup.ts';
import { bootstrapSet } from '../../../../../manager/bootstrap/bootstrap.ts';
import { isSamePeer } from '../../../../../manager/agents/dispatcher/topology.ts';
import { EventPublisher } from '../../../../../manager/reports/events/publisher.ts';
import { CronDecider } from '../../../../../manager/orchestrator/job/cron.ts';
import { serviceKey } from '../../../../../manager/orchestrator/slot/keys.ts';
import { clusterRestore } from '../../../../../manager/store/cluster-restore.ts';
import { isActiveRun } from '../../../../../manager/store/job.ts';
import { removedRaftIds } from '../../../../../manager/store/raft-ids.ts';
import * as objects from '../../../../../proto/gen/objects.ts';
import { newServiceSpec } from '../../../../../proto/gen/specs.ts';
import { parseServiceSpec } from '../../../../lib/deciders/decider-words.ts';
import { context } from '../../../../lib/manager/control-rig.ts';
import { HttpsRig } from '../../../../lib/manager/https-rig.ts';
import { NotifyRig, problem } from '../../../../lib/manager/notify-rig.ts';
import { markRehearsal } from '../../../../lib/manager/rehearsal.ts';
import { StoreFixture } from '../../../../lib/manager/store-fixture.ts';
import { simBootstrap } from '../../../../sim/machines/bootstrap.ts';
import { calmOptions } from '../../../../sim/runner/options.ts';

const { signal } = context;
const clock = { sleep: async () => undefined };
const random = seededRandom(1);
const bootstrap = simBootstrap('old', random, calmOptions(1));
const keys = objects.newAuthorityKeys({ workerJoinToken: 'new' });

const reloaded = async ({ store }) =>
  loadBackupState(concatBytes(await encodeSnapshot(store, clock, signal)), clock, signal);

/** A manager, a worker, and a cron job that runs and is due again. */
function original() {
  const fixture = new StoreFixture();
  const { claims, ops } = bootstrapSet({ ...bootstrap, encryptedAtMs: 1 });
  fixture.change({ claims, ops });
  const description = objects.newNodeDescription({ dataPathAddress: '10.1.0.2' });
  const status = objects.newNodeStatus({ address: '10.0.0.2', description });
  fixture.node('w', { status, network: objects.newNodeTunnel({ address: '10.9.0.2/16' }) });
  const labels = new Map([
    ['shoal.cron.schedule', '@hourly'],
    ['shoal.cron.overlap', 'allow'],
  ]);
  const spec = newServiceSpec({
    ...parseServiceSpec(new Map([['mode', 'replicated-job']])),
    labels,
  });
  const job = objects.newServiceJob({ runs: [objects.newJobRun()], nextRunAtMs: 1 });
  fixture.service('mail', { spec, job });
  return fixture;
}

async function rehearsed() {
  const fixture = original();
  markRehearsal(fixture);
  const state = await reloaded(fixture);
  const self = {
    nodeId: 'new',
    raftId: 77,
    managerAddress: '10.0.0.9:2377',
    nodeAddress: '10.0.0.9',
    availability: 0,
    incarnation: 5,
    wallMs: fixture.wallMs,
    newSetId: () => newId(random),
  };
  takeOver(state, self);
  const identity = { ...bootstrap.foundation, clusterId: 'copy', trustRootPem: 'new root', keys };
  return await reloaded(separateFromOriginal(state, self, identity));
}

test('a rehearsal has its own id, name, root and tokens, and keeps the claims of the cluster', async () => {
  const { cluster, authority, store } = await rehearsed();
  const lifecycle = { trustRootPem: 'new root', incarnation: 5, founderRaftId: 77 };
  const spec = { ...bootstrap.spec, clusterName: 'simulated-rehearsal' };
  expect(cluster).toMatchObject({ id: 'copy', spec, lifecycle });
  expect(authority).toMatchObject({ id: 'copy', keys });
  expect(removedRaftIds(store.view)).toEqual([bootstrap.raftId]);
});

test('encryption survives the backup, the takeover and the new identity', async () => {
  const { mesh } = (await rehearsed()).cluster.lifecycle;
  expect(mesh).toMatchObject({ wanted: true, stage: objects.MeshStage.meshEncrypted });
});

test('no node of the original is fenced, awaited or a peer', async () => {
  const { view } = (await rehearsed()).store;
  expect(view.node('old').lifecycle).toMatchObject({
    formerManagerAddress: '',
    managerAddress: '',
  });
  expect(view.node('w').status.state).toBe(objects.NodeState.nodeDown);
  const isPeer = (one) => !isSamePeer(one.node('w'), undefined);
  expect([original().view, view].map(isPeer)).toEqual([true, false]);
  expect(clusterRestore(view).originalAddresses).toEqual([
    bootstrap.nodeAddress,
    '10.0.0.2',
    '10.1.0.2',
  ]);
});

test('no cron job starts or continues', async () => {
  const runs = (view) => [
    view.service('mail').job.runs.filter(isActiveRun).length,
    new CronDecider(systemCalendar).decide(view, serviceKey('mail'), view).sets.length,
  ];
  expect(runs(original().view)).toEqual([1, 1]);
  expect(runs((await rehearsed()).store.view)).toEqual([0, 0]);
});

test('no notifier or heartbeat is called', async () => {
  const rig = new NotifyRig();
  await rig.changeLeader(() => markRehearsal(rig.fixture));
  await rig.add('ops');
  await rig.add('beat', { Type: 'heartbeat' });
  rig.problems = [problem('node-down', 'n4')];
  await rig.pass(600);
  expect(await rig.test()).toContain('is a rehearsal');
  expect(rig.requests).toEqual([]);
});

test('no event is published', async () => {
  const broker = { connect: vi.fn<() => void>() };
  using publisher = new EventPublisher({ broker, store: (await rehearsed()).store });
  await publisher.run(signal);
  expect(broker.connect).not.toHaveBeenCalled();
});

test('only the internal CA issues certificates', async () => {
  await using rig = new HttpsRig();
  markRehearsal(rig.proposer.fixture);
  await rig.configure({ directory: 'https://ca.test/dir', acceptsTerms: true });
  await rig.lead();
  await rig.create('shop', 'shop.test', 'auto');
  await rig.create('wiki', 'wiki.test', 'internal');
  await rig.served('wiki.test');
  expect(rig.requests).toBe(0);
});
