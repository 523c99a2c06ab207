// Runs event publishers over stores that apply the same entries, against a real nats-server. The
// publishers' clock runs fast, so that their delays pass quickly.
import { connect, nanos, RetentionPolicy } from 'nats';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { NodeClock } from '../../../../../common/platform/clock.ts';
import { invariant } from '../../../../../common/pure/invariant.ts';
import { TaskGroup } from '../../../../../common/run/task-group.ts';
import { clusterEvents } from '../../../../../manager/controlapi/events/cluster-events.ts';
import { NatsBroker } from '../../../../../manager/reports/events/nats/broker.ts';
import { EventPublisher } from '../../../../../manager/reports/events/publisher.ts';
import { createOp } from '../../../../../manager/store/ops.ts';
import { parseDaemonConfig } from '../../../../../node/daemon/config.ts';
import {
  newCluster,
  newClusterLifecycle,
  newNodeLifecycle,
} from '../../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../../proto/gen/specs.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { freePort } from '../../../../lib/sockets.ts';
import { putValue, StoreFixture } from '../../../../lib/manager/store-fixture.ts';
import { NatsServer, type PublishedEvent } from '../../../lib/nats-server.ts';
import { maxNatsBacklogEvents } from '../../../../../manager/reports/events/backlog.ts';

const real = new NodeClock();
const fast = {
  nowMs: () => real.nowMs() * 20,
  wallMs: () => real.wallMs(),
  sleep: (durationMs: number, signal: AbortSignal) => real.sleep(durationMs / 20, signal),
};
const patiently = { timeout: 60_000, interval: 20 };

let nats: NatsServer;
let managers: TestManager[];

class TestManager {
  readonly fixture = new StoreFixture();
  readonly publisher: EventPublisher;
  readonly group = new TaskGroup();

  constructor({
    clusterId = 'c1',
    flags = [] as string[],
    convert = clusterEvents,
    clock = fast,
    url = nats.url,
  } = {}) {
    const settings = parseDaemonConfig(['--nats-url', url, ...flags], {}).nats;
    invariant(settings !== undefined, 'the URL is given');
    this.publisher = new EventPublisher({
      broker: new NatsBroker(settings, real),
      store: this.fixture.store,
      describe: convert,
      isFounder: managers.length === 0,
      clock,
      log: new KeptLog(),
    });
    const value = newCluster({ id: clusterId });
    this.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
    managers.push(this);
  }

  run(role: 'leader' | 'follower'): this {
    this.publisher.setLeader(role === 'leader');
    this.group.spawn('publisher', (signal) => this.publisher.run(signal));
    return this;
  }

  async stop(): Promise<void> {
    await this.group[Symbol.asyncDispose]();
  }

  /** Drops the store's event history, as installing a snapshot does. */
  installSnapshot(): void {
    this.fixture.store.replace(this.fixture.store.state);
  }

  recover(incarnation: number): void {
    const value = newClusterLifecycle({ incarnation });
    this.fixture.change({ ops: [putValue('c1', { kind: 'clusterLifecycle', value })] });
  }

  async warns(text: string): Promise<void> {
    await expect.poll(() => this.publisher.warning ?? '', patiently).toContain(text);
  }
}

/** Creates services on all managers. */
function create(...names: string[]): void {
  for (const { fixture } of managers) for (const name of names) fixture.service(name);
}

function word({ action, object, attributes }: PublishedEvent): string {
  return action === 'gap' ? `gap:${attributes['reason']}` : object;
}

async function expectStream(words: readonly string[], stream?: string): Promise<void> {
  await expect.poll(async () => (await nats.stored(stream)).map(word), patiently).toEqual(words);
}

beforeEach(() => {
  managers = [];
});

afterEach(async () => {
  for (const manager of managers) await manager.stop();
  await nats[Symbol.asyncDispose]();
});

describe('with JetStream', () => {
  beforeEach(async () => {
    nats = await NatsServer.start();
  });

  test('an event has the documented form, and its subject holds no name', async () => {
    const { fixture } = new TestManager().run('leader');
    fixture.service('a.b *>\r\n');
    await expect
      .poll(async () => (await nats.stored())[1], patiently)
      .toEqual({
        subject: 'shoal.v1.service.create.a_b_____',
        id: 'c1-0-2-1',
        cluster: 'c1',
        revision: 2,
        time: '2026-01-01T00:00:00Z',
        type: 'service',
        action: 'create',
        object: 'a.b *>\r\n',
        attributes: { name: 'a.b *>\r\n' },
      });
  });

  test('a new leader continues after the duplicate window and an outage', async () => {
    const config = { name: 'OWN', subjects: ['shoal.>'], duplicate_window: nanos(100) };
    await nats.manage(({ streams }) => streams.add(config));
    const first = new TestManager().run('leader');
    const second = new TestManager();
    create('a', 'b');
    await expectStream(['c1', 'a', 'b'], 'OWN');
    await nats.kill();
    create('c');
    await first.warns('connection refused (events waiting: 1)');
    await first.stop();
    await real.sleep(100, new AbortController().signal);
    second.run('leader');
    await second.warns('connection refused');
    await nats.restart();
    await expectStream(['c1', 'a', 'b', 'c'], 'OWN');
    await expect.poll(() => second.publisher.warning, patiently).toBeUndefined();
  });

  test('two managers that both believe they lead store each event once', async () => {
    const config = { name: 'OWN', subjects: ['shoal.v1.>'], duplicate_window: nanos(100) };
    await nats.manage(({ streams }) => streams.add(config));
    for (const manager of [new TestManager(), new TestManager()]) manager.run('leader');
    const names = Array.from({ length: 600 }, (_, at) => `s${at}`);
    for (const [at, name] of names.entries()) {
      create(name);
      if (at % 7 === 0) await real.sleep(2, new AbortController().signal);
    }
    await expectStream(['c1', ...names], 'OWN');
  });

  test('a follower publishes if the leader does not', async () => {
    new TestManager().run('follower');
    create('a');
    await expectStream(['c1', 'a']);
  });

  test('a follower supplies the events that a snapshot took from the leader', async () => {
    const leader = new TestManager({ clock: real });
    const follower = new TestManager();
    const lifecycle = newNodeLifecycle({ role: NodeRole.manager });
    for (const { fixture } of managers)
      for (const id of ['m1', 'm2']) fixture.node(id, { lifecycle });
    leader.installSnapshot();
    create('a');
    leader.run('leader');
    follower.run('follower');
    await expectStream(['c1', 'm1', 'm2', 'a']);
  });

  test('a gap replaces the events that only a snapshot holds', async () => {
    const first = new TestManager().run('leader');
    const second = new TestManager();
    await expectStream(['c1']);
    await first.stop();
    create('lost');
    second.installSnapshot();
    create('a');
    second.run('leader');
    await expectStream(['c1', 'gap:missed', 'a']);
  });

  test('a gap replaces the events beyond the bound of the backlog', async () => {
    const convert: typeof clusterEvents = (event, timeMs) => {
      const [shown] = clusterEvents(event, timeMs);
      const length = event.key === 'many' ? maxNatsBacklogEvents + 2 : 1;
      return Array.from({ length }, (_, at) => ({ ...shown, id: `${event.key}${at}` }));
    };
    const leader = new TestManager({ convert }).run('leader');
    await expectStream(['c10']);
    await nats.kill();
    create('many');
    await leader.warns(`(events waiting: ${maxNatsBacklogEvents})`);
    await nats.restart();
    await expect
      .poll(async () => (await nats.stored(undefined, 4)).map(word), patiently)
      .toEqual(['c10', 'gap:missed', 'many2', 'many3']);
  });

  test('a recovery that undoes published changes begins with a gap and stops the old cluster', async () => {
    const old = new TestManager().run('leader');
    const survivor = new TestManager();
    for (const name of ['undone1', 'undone2']) old.fixture.service(name);
    await expectStream(['c1', 'undone1', 'undone2']);
    survivor.recover(7);
    survivor.fixture.service('a');
    survivor.run('leader');
    await expectStream(['c1', 'undone1', 'undone2', 'gap:recovery', 'c1', 'a']);
    await old.warns('a restored or recovered copy of this cluster');
  });

  test('a second restore of one backup reuses revisions, but no event id', async () => {
    const expected: string[] = [];
    for (const incarnation of [7, 8]) {
      const restored = new TestManager();
      restored.recover(incarnation);
      restored.installSnapshot();
      restored.fixture.service('a');
      restored.run('leader');
      expected.push('gap:missed', 'a');
      await expectStream(expected);
      await restored.stop();
    }
  });

  test('a purged stream gets no old event again', async () => {
    const first = new TestManager().run('leader');
    const restarted = new TestManager();
    const purge = () => nats.manage(({ streams }) => streams.purge('SHOAL_EVENTS'));
    await expectStream(['c1']);
    await purge();
    create('a');
    await expectStream(['a']);
    await first.stop();
    await purge();
    restarted.fixture.wallMs = Date.now() + 1000;
    restarted.fixture.service('b');
    restarted.run('leader');
    await expectStream(['gap:missed', 'b']);
  });

  test('a deleted stream is created again and begins with a gap', async () => {
    new TestManager().run('leader');
    await expectStream(['c1']);
    await nats.manage(({ streams }) => streams.delete('SHOAL_EVENTS'));
    create('a');
    await expectStream(['gap:missed', 'a']);
  });

  test('a second cluster needs its own prefix', async () => {
    new TestManager().run('leader');
    await expectStream(['c1']);
    await new TestManager({ clusterId: 'c2' }).run('leader').warns('another cluster, c1');
    new TestManager({ clusterId: 'c2', flags: ['--nats-prefix', 'test'] }).run('leader');
    await expectStream(['c2'], 'TEST_EVENTS');
    await expectStream(['c1']);
  });

  test.each([
    [{ subjects: ['shoal.v1.task.>'] }, 'it stores only some of the subjects shoal.v1.>'],
    [{ retention: RetentionPolicy.Interest }, 'its retention policy is "interest"'],
    [{ max_msg_size: 10 }, 'message size exceeds maximum allowed'],
  ])('a stream with %j is a warning', async (config, problem) => {
    await nats.manage(({ streams }) =>
      streams.add({ name: 'OWN', subjects: ['shoal.v1.*.*.*'], ...config }),
    );
    await new TestManager().run('leader').warns(`stream OWN: ${problem}`);
  });

  test(
    'a server that hangs is a warning, and gets each event once afterwards',
    { tags: ['long'] },
    async () => {
      const leader = new TestManager().run('leader');
      await expectStream(['c1']);
      nats.signal('SIGSTOP');
      create('a', 'b');
      await leader.warns('no answer within 5 s');
      nats.signal('SIGCONT');
      await expectStream(['c1', 'a', 'b']);
    },
  );
});

describe('without JetStream', () => {
  beforeEach(async () => {
    nats = await NatsServer.start('');
  });

  test('only the leader publishes, and a new leader begins with a gap', async () => {
    const subscriber = await connect({ servers: nats.url });
    const seen: string[] = [];
    subscriber.subscribe('shoal.v1.>', { callback: (_, each) => seen.push(word(each.json())) });
    await subscriber.flush();
    const first = new TestManager().run('leader');
    const second = new TestManager().run('follower');
    create('a');
    await expect.poll(() => seen, patiently).toEqual(['c1', 'a']);
    await first.stop();
    create('lost');
    second.publisher.setLeader(true);
    create('b');
    await expect.poll(() => seen, patiently).toEqual(['c1', 'a', 'gap:missed', 'b']);
    await subscriber.close();
  });

  test('--nats-jetstream on is a warning', async () => {
    const flags = ['--nats-jetstream', 'on'];
    await new TestManager({ flags }).run('leader').warns('JetStream is off or does not respond');
  });
});

describe('with three servers', { tags: ['long'] }, () => {
  const names = Array.from({ length: 600 }, (_, at) => `s${at}`);
  const config = { name: 'OWN', subjects: ['shoal.>'], duplicate_window: nanos(100) };
  let servers: NatsServer[];

  beforeEach(async () => {
    const stack = new AsyncDisposableStack();
    const ports = [await freePort(), await freePort(), await freePort()];
    const routes = ports.map((port) => `"nats://127.0.0.1:${port}"`).join();
    servers = [];
    for (const [at, port] of ports.entries()) {
      const cluster = `cluster { name: c, listen: 127.0.0.1:${port}, routes: [${routes}] }`;
      const lines = `server_name: "${at}"\njetstream { store_dir: "store" }\n${cluster}`;
      servers.push(stack.use(await NatsServer.start(lines)));
    }
    nats = servers[0];
    return () => stack.disposeAsync();
  });

  async function addStream(options: object): Promise<void> {
    await expect
      .poll(() => nats.manage(({ streams }) => streams.add(options)), patiently)
      .toBeDefined();
  }

  /** Creates all services while another client writes to the stream. Returns how many attempts named a last message id. */
  async function shareStream(): Promise<number> {
    const other = await connect({ servers: nats.url });
    let chained = 0;
    other.subscribe('shoal.v1.>', {
      callback: (_, { headers }) => {
        if (headers?.has('Nats-Expected-Last-Msg-Id') === true) chained += 1;
      },
    });
    await other.flush();
    const timer = setInterval(() => other.publish('shoal.other', '{"object":"foreign"}'), 50);
    const stored = async () => (await nats.stored('OWN')).map(word);
    const last = { last_by_subj: 'shoal.v1.>' };
    try {
      create(...names);
      await expect
        .poll(() => nats.manage(({ streams }) => streams.getMessage('OWN', last)), patiently)
        .toHaveProperty('subject', `shoal.v1.service.create.${names.at(-1)}`);
      await expect.poll(stored, patiently).toContain('foreign');
    } finally {
      clearInterval(timer);
      await other.drain();
    }
    expect((await stored()).filter((each) => each !== 'foreign')).toEqual(['c1', ...names]);
    return chained;
  }

  test('a replicated stream gets each event once while its leader is killed', async () => {
    await addStream({ name: 'OWN', subjects: ['shoal.v1.>'], num_replicas: 3 });
    new TestManager({ url: servers.map(({ url }) => url).join() }).run('leader');
    await expectStream(['c1'], 'OWN');
    const { cluster } = await nats.manage(({ streams }) => streams.info('OWN'));
    const [leader] = servers.splice(Number(cluster?.leader), 1);
    nats = servers[0];
    for (const [at, name] of names.entries()) {
      create(name);
      if (at === 300) await leader.kill();
      if (at % 7 === 0) await real.sleep(1, new AbortController().signal);
    }
    await expectStream(['c1', ...names], 'OWN');
  });

  // NATS 2.15 disables a replicated stream when the last message id does not match.
  test('a replicated stream with foreign messages is never asked for its last message id', async () => {
    await addStream({ ...config, num_replicas: 3 });
    for (const manager of [new TestManager(), new TestManager()]) manager.run('leader');
    await expectStream(['c1'], 'OWN');
    expect(await shareStream()).toBe(0);
  });
});
