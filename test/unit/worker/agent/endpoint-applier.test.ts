/** Shows how the agent feeds network updates to sinks that are slow or fail, and when a container may use its addresses. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import {
  newEndpointSet,
  newNetworkMember,
  newNetworkUpdate,
  newPeer,
  newTopology,
} from '../../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../../proto/gen/specs.ts';
import { EndpointApplier } from '../../../../worker/agent/endpoint-applier.ts';
import { Journal } from '../../../../worker/journal/journal.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const topology = newTopology({ peers: [newPeer({ nodeId: 'one' })] });
const setOf = (serviceId, fields = {}) =>
  newEndpointSet({ serviceId, members: [newNetworkMember({ id: `${serviceId}.1` })], ...fields });

class Rig {
  clock = new VirtualClock();
  log = new KeptLog();
  disk = new MemoryDisk({ random: seededRandom(1) });
  group = new TaskGroup();
  updates = [];
  published = [];
  acknowledged = [];
  /** The fake sink's handler for a network update, which tests replace. */
  work = async () => undefined;
  filter = (set) => set;

  async start() {
    this.journal = await Journal.open(this.disk, '/journal', this.log);
    const sink = {
      apply: async ({ complete, topology: told, put, remove }) => {
        const words = [complete && 'all', told && 'topology', ...put.map((set) => set.serviceId)];
        this.updates.push([...words.filter(Boolean), ...remove.map((id) => `-${id}`)].join(' '));
        await this.work();
      },
    };
    const apply = async (version, sets) => {
      this.published.push(sets.map(({ serviceId }) => serviceId));
      return { version, failures: [] };
    };
    const applied = (version) => this.acknowledged.push(version);
    this.applier = new EndpointApplier({
      journal: this.journal,
      clock: this.clock,
      log: this.log,
      nodeId: 'one',
      server: { apply },
      sinks: [sink],
      filter: (set) => this.filter(set),
      applied,
    });
    this.applier.start(this.group);
    await this.clock.settle();
  }

  async receive(version, fields) {
    this.applier.receive(newNetworkUpdate(fields), version);
    await this.clock.settle();
  }

  /** @returns an object whose `outcome` is set once the wait has ended */
  waitFor(setId) {
    const wait = {};
    this.applier.whenRouted({ setId, memberId: `${setId}.1` }, this.group.signal).then(
      () => (wait.outcome = 'routed'),
      (error) => (wait.outcome = error.message),
    );
    return wait;
  }
}

let rig;
beforeEach(async () => {
  rig = new Rig();
  await rig.start();
  const web = setOf('web', { ports: [newPortConfig({ publishedPort: 80 })] });
  await rig.receive(1, { complete: true, topology, put: [web, setOf('db')] });
});
afterEach(() => rig.group[Symbol.asyncDispose]());

test('a sink gets only what changed, and the proxy nothing of a service without ports', async () => {
  await rig.receive(2, { put: [setOf('db')] });
  await rig.receive(3, { remove: ['web'] });
  expect(rig.updates).toEqual(['all topology web db', 'db', '-web']);
  expect(rig.published).toEqual([['web'], []]);
  expect(rig.acknowledged).toEqual([1, 2, 3]);
});

test('updates are merged while a sink is busy, and acknowledged only after it', async () => {
  const busy = Promise.withResolvers();
  rig.work = () => busy.promise;
  await rig.receive(2, { put: [setOf('db')] });
  await rig.receive(3, { put: [setOf('cache'), setOf('queue')] });
  await rig.receive(4, { remove: ['web', 'queue'] });
  expect(rig.published.at(-1)).toEqual([]);
  expect(rig.acknowledged).toEqual([1]);
  busy.resolve();
  await rig.clock.settle();
  expect(rig.updates.slice(1)).toEqual(['db', 'cache -queue -web']);
  expect(rig.acknowledged).toEqual([1, 2, 4]);
});

test('a set whose filter has changed is fed again, without an acknowledgement or a journal entry', async () => {
  rig.filter = (set) => ({ ...set, serviceId: `filtered-${set.serviceId}` });
  rig.applier.refeed(['db']);
  await rig.clock.settle();
  expect(rig.updates.slice(1)).toEqual(['filtered-db']);
  expect([...rig.journal.content.endpoints.keys()]).toEqual(['web', 'db']);
  expect(rig.acknowledged).toEqual([1]);
  rig.applier.receive(newNetworkUpdate({ remove: ['web'] }), 2);
  rig.applier.refeed(['db']);
  await rig.clock.settle();
  expect(rig.acknowledged).toEqual([1, 2]);
});

test('a sink that failed gets the whole state again', async () => {
  rig.work = () => Promise.reject(new ShoalError('unavailable', 'nft failed'));
  await rig.receive(2, { remove: ['web'] });
  rig.work = async () => undefined;
  await rig.clock.advance(500);
  expect(rig.updates.slice(1)).toEqual(['-web', 'all topology db']);
  expect(rig.acknowledged).toEqual([1, 2]);
});

test('a sink that keeps failing is tried less often, until it succeeds', async () => {
  const fail = () => Promise.reject(new ShoalError('unavailable', 'nft failed'));
  rig.work = fail;
  await rig.receive(2, { remove: ['web'] });
  await rig.clock.advance(60_000);
  expect(rig.updates.length).toBeLessThan(25);
  rig.work = async () => undefined;
  await rig.clock.advance(4000);
  rig.work = fail;
  await rig.receive(3, { remove: ['db'] });
  rig.work = async () => undefined;
  await rig.clock.advance(500);
  expect(rig.acknowledged).toEqual([1, 2, 3]);
});

test("after a restart the sinks get the journal's state without a manager", async () => {
  await rig.journal.flush();
  const next = Object.assign(new Rig(), { disk: rig.disk, group: rig.group });
  await next.start();
  expect(next.updates).toEqual(['all topology web db']);
});

test('a container waits until every sink knows it', async () => {
  const busy = Promise.withResolvers();
  const wait = rig.waitFor('cache');
  rig.work = () => busy.promise;
  await rig.receive(2, { put: [setOf('cache')] });
  expect(wait.outcome).toBeUndefined();
  busy.resolve();
  await rig.clock.settle();
  expect(wait.outcome).toBe('routed');
});

test('a container that cannot be routed fails with the cause', async () => {
  rig.work = () => Promise.reject(new ShoalError('unavailable', 'nft failed'));
  await rig.receive(2, { put: [setOf('cache')] });
  const wait = rig.waitFor('cache');
  await rig.clock.advance(30_000);
  expect(wait.outcome).toBe('overlay networking is not ready on this node: nft failed');
});
