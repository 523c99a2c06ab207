import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../../common/pure/errors.ts';
import {
  newCluster,
  newClusterLifecycle,
  newReleaseFault,
  ReleaseState,
} from '../../../../../proto/gen/objects.ts';
import { context } from '../../../../lib/manager/control-rig.ts';
import { NotifyRig, problem } from '../../../../lib/manager/notify-rig.ts';
import { createOp } from '../../../../../manager/store/ops.ts';
import { newestLevel } from '../../../../../manager/store/levels.ts';

const node = problem('node-down', 'n4');
const web = problem('service-degraded', 'web');
const db = problem('volume-waiting', 'db');

/** A leader that has settled, with the notifier `ops`. */
async function started(fields = {}) {
  const rig = new NotifyRig();
  await rig.add('ops', fields);
  await rig.pass(60);
  return rig;
}

async function show(rig, problems, seconds) {
  rig.problems = problems;
  await rig.pass(seconds);
}

describe('problems', () => {
  test('are not polled without a notifier, and an unchanged list writes nothing', async () => {
    const rig = new NotifyRig();
    await show(rig, [node], 100);
    expect([rig.polls, rig.clock.nextDueMs()]).toEqual([0, undefined]);
    await rig.add();
    await rig.pass(70);
    expect(rig.titles()).toEqual(['1 problem began']);
    const { revision } = rig.fixture.view;
    await show(rig, [{ ...node, Cause: 'other words' }], 600);
    expect(rig.fixture.view.revision).toBe(revision);
    await rig.api.remove(context, 'ops');
    await rig.pass(10);
    expect(rig.clock.nextDueMs()).toBeUndefined();
  });

  test('must last for the hold time, and stay away as long', async () => {
    const rig = await started({ Hold: '2m' });
    await show(rig, [node], 115);
    await show(rig, [], 10);
    await show(rig, [node], 115);
    expect(rig.titles()).toEqual([]);
    await rig.pass(15);
    expect(rig.take()).toMatchObject([{ Began: [node], Open: 1 }]);
    await show(rig, [], 115);
    await show(rig, [node], 10);
    expect(rig.titles()).toEqual([]);
    await show(rig, [], 130);
    const { ID, Kind, Subject, Cause } = node;
    expect(rig.take()).toMatchObject([{ Ended: [{ ID, Kind, Subject, Cause }], Open: 0 }]);
  });

  test("begin again for a node's further warning, but not for a new figure or a brief one", async () => {
    const rig = await started();
    const warned = (...Warnings) => [{ ...problem('node-warning', 'n1'), Warnings }];
    await show(rig, warned('port 22 is taken; prune'), 100);
    expect(rig.take()).toHaveLength(1);
    await show(rig, warned('port 22 is taken; prune', 'a task is frozen'), 30);
    await show(rig, warned('only 1.2GiB are free; prune', 'port 22 is taken; prune'), 100);
    await show(rig, warned('only 900MiB are free; prune', 'port 22 is taken; prune'), 300);
    expect(rig.take()).toMatchObject([
      { Began: [{ Cause: 'node n1: only 1.2GiB are free; prune' }], Open: 1 },
    ]);
  });

  test('of a lost node become one message, and so does their end', async () => {
    const rig = await started();
    await show(rig, [node], 30);
    await show(rig, [node, web], 15);
    await show(rig, [db, node, web], 300);
    await show(rig, [db, web], 10);
    await show(rig, [web, problem('service-degraded', 'db')], 30);
    await show(rig, [], 300);
    expect(rig.titles()).toEqual(['3 problems began', '3 problems ended']);
  });

  test('of a service that alternates between down and degraded share their hold time', async () => {
    const rig = await started();
    for (let round = 0; round < 10; round += 1) {
      await show(rig, [web], 40);
      await show(rig, [problem('service-down', 'web')], 10);
    }
    expect(rig.take()).toMatchObject([{ Began: [web] }]);
  });

  test('that keep coming delay the first by at most a minute', async () => {
    const rig = await started();
    for (let count = 0; count < 13; count += 1)
      await show(rig, [...rig.problems, problem('service-down', `s${count}`)], 10);
    expect(rig.titles()).toEqual(['7 problems began']);
  });

  test('that flap are damped, and their final state is sent', async () => {
    const rig = await started();
    for (let round = 0; round < 15; round += 1) {
      await show(rig, [node], 120);
      await show(rig, [], 120);
    }
    expect(rig.take()).toMatchObject([
      { Began: [{ Flapping: false }] },
      { Title: '1 problem ended' },
      { Began: [{ Flapping: true }] },
    ]);
    await rig.pass(200);
    expect(rig.titles()).toEqual(['1 problem ended']);
    await rig.pass(3600);
    await show(rig, [node], 70);
    expect(rig.take()).toMatchObject([{ Began: [{ Flapping: false }] }]);
  });

  test('in their thousands make one message of bounded size, and a state that the store takes', async () => {
    const rig = await started({ Hold: '0s' });
    const name = (index) => `${'s'.repeat(25)}${index}`;
    const many = Array.from({ length: 3000 }, (_, at) =>
      problem('service-down', name(at), 'é'.repeat(500)),
    );
    await show(rig, many, 15);
    expect(rig.requests.map(({ body }) => Buffer.byteLength(body) < 16_000)).toEqual([true]);
    const [{ Began, Omitted, Open }] = rig.take();
    expect(Open).toBeGreaterThan(1000);
    expect(Began.length + Omitted).toBe(Open);
    await show(rig, [], 15);
    expect(rig.take()).toMatchObject([{ Title: `${Open} problems ended`, Open: 0 }]);
  });
});

describe('a new leader', () => {
  test('repeats nothing, and takes its first lists for neither an end nor a beginning', async () => {
    const rig = await started({ Hold: '0s' });
    await show(rig, [node], 10);
    await rig.changeLeader();
    await show(rig, [web], 30);
    await show(rig, [node], 120);
    expect(rig.titles()).toEqual(['1 problem began']);
    await rig.changeLeader(() => (rig.problems = []));
    await rig.pass(40);
    expect(rig.titles()).toEqual(['1 problem ended']);
  });

  test('sends a problem that was in its hold time', async () => {
    const rig = await started();
    await show(rig, [node], 50);
    await rig.changeLeader();
    await rig.pass(70);
    expect(rig.titles()).toEqual(['1 problem began']);
  });

  test('counts the time that a problem has lasted, so that short terms do not hide it', async () => {
    const rig = await started({ Hold: '2m' });
    const fresh = (one) => ({ ...one, Since: new Date(rig.clock.wallMs()).toISOString() });
    const lost = fresh(node);
    const terms = [];
    for (let term = 0; term < 6; term += 1) {
      await rig.changeLeader();
      // Each leader also finds a problem of its own, for which the older one must not wait for ever.
      await show(rig, [lost, fresh(web)], 45);
      terms.push(rig.take().flatMap(({ Began }) => Began.map(({ Kind }) => Kind)));
    }
    expect(terms).toEqual([[], [], ['node-down'], [], [], []]);
  });

  test('calls no heartbeat while it reports no problem', async () => {
    const rig = await started({ Type: 'heartbeat' });
    rig.requests = [];
    for (let term = 0; term < 6; term += 1) {
      await rig.changeLeader();
      await rig.pass(30);
    }
    expect(rig.requests).toEqual([]);
    await rig.pass(10);
    expect(rig.requests).toHaveLength(1);
  });

  test('repeats the message in flight with its id', async () => {
    const rig = await started({ Hold: '0s' });
    rig.answers.ops = 'hang';
    await show(rig, [node], 6);
    await rig.changeLeader(() => (rig.answers = {}));
    await rig.pass(120);
    const [first, ...later] = rig.requests.map(({ headers, body }) => [
      headers['webhook-id'],
      body,
    ]);
    expect(later).toEqual([first]);
  });

  test('sends the verdicts since the notifier was added, each once', async () => {
    const rig = new NotifyRig();
    rig.release();
    await rig.add();
    await rig.pass(10);
    rig.release();
    await rig.pass(10);
    const failure = newReleaseFault({ cause: 'web exited' });
    await rig.changeLeader(() => rig.release({ state: ReleaseState.releaseRolledBack, failure }));
    await show(rig, [problem('release-failed', 'shop')], 900);
    rig.release();
    await rig.changeLeader();
    await rig.pass(60);
    expect(rig.take().map(({ Releases }) => Releases.map(({ Text }) => Text))).toEqual([
      ['release 2 of stack shop succeeded'],
      ['release 3 of stack shop was rolled back: web exited'],
      ['release 4 of stack shop succeeded'],
    ]);
  });
});

describe('delivery', () => {
  test('queues a message once if the outcome of its write is unknown', async () => {
    const rig = await started({ Hold: '0s' });
    rig.proposer.answerOnce((set) => (rig.proposer.commit(set), { kind: 'unknown' }));
    await show(rig, [node], 30);
    expect(rig.titles()).toEqual(['1 problem began']);
  });

  test('backs off, is a problem until a test succeeds, and keeps the order', async () => {
    const rig = await started({ Hold: '0s' });
    rig.answers.ops = 302;
    await show(rig, [node], 20);
    await show(rig, [], 1000);
    const times = rig.requests.splice(0).map(({ atMs }) => atMs / 1000);
    expect(times.slice(1).map((at, index) => at - times[index])).toEqual([
      5, 10, 20, 40, 80, 160, 300, 300,
    ]);
    const cause = 'the response had the status 302, and redirects are not followed';
    expect(rig.failures).toEqual([`deliveries to notifier ops fail: ${cause}`]);
    expect(await rig.test()).toBe(`the test of notifier ops failed: ${cause}`);
    rig.take();
    rig.answers = {};
    expect(await rig.test()).toBeUndefined();
    expect(rig.titles()).toEqual(['this is a test', '1 problem began', '1 problem ended']);
    expect(rig.failures).toEqual([]);
  });

  test('to a webhook that hangs delays no other, which is told of it until it is removed', async () => {
    const rig = await started({ Hold: '0s' });
    await rig.add('chat', { Hold: '0s' });
    rig.answers.ops = 'hang';
    await show(rig, [node], 5);
    expect(new Set(rig.requests.map(({ name }) => name))).toEqual(new Set(['chat', 'ops']));
    await rig.pass(60);
    expect(rig.failures).toEqual(['deliveries to notifier ops fail: no response came within 10 s']);
    await rig.api.remove(context, 'ops');
    await rig.pass(60);
    expect(rig.take().filter(({ Notifier }) => Notifier === 'chat')).toMatchObject([
      { Began: [node] },
      { Began: [{ Kind: 'notify-failed' }] },
      { Ended: [{ Kind: 'notify-failed' }] },
    ]);
  });

  test.each([
    [500, 86_400],
    [400, 0],
  ])(
    'gives up after status %i and %i s, and later sends the open problems',
    async (status, seconds) => {
      const rig = await started({ Hold: '0s' });
      rig.answers.ops = status;
      await show(rig, [node], 10);
      rig.clock.shiftWall(seconds * 1000);
      await rig.pass(600);
      expect(rig.take()).toHaveLength(3);
      rig.answers = {};
      await rig.test();
      expect(rig.take().slice(1)).toMatchObject([
        { Title: '1 message lost, 1 problem open', Began: [node], Lost: 1 },
      ]);
    },
  );

  test('bounds the queue, and still sends the final state', async () => {
    const rig = await started({ Hold: '0s' });
    rig.answers.ops = 503;
    const batch = (round) =>
      Array.from({ length: 30 }, (_, at) =>
        problem('service-down', `s${round}-${at}`, 'x'.repeat(400)),
      );
    for (let round = 0; round < 12; round += 1) await show(rig, batch(round), 10);
    expect(await rig.api.list(context)).toMatchObject([{ Queued: 4 }]);
    rig.answers = {};
    await show(rig, [node], 400);
    expect(rig.take().at(-1)).toMatchObject({ Began: [node], Open: 1 });
  });

  test('calls a heartbeat every minute, but not without a quorum', async () => {
    const rig = new NotifyRig();
    await rig.add('alive', { Type: 'heartbeat' });
    const { revision } = rig.fixture.view;
    await show(rig, [node], 185);
    expect(rig.requests.splice(0).map(({ method, atMs }) => [method, atMs].join(' '))).toEqual([
      'GET 35000',
      'GET 95000',
      'GET 155000',
    ]);
    expect([rig.polls, rig.fixture.view.revision]).toEqual([0, revision]);
    rig.proposer.barrier = () => Promise.reject(new ShoalError('lostQuorum', 'no quorum'));
    await rig.pass(150);
    expect(rig.requests).toEqual([]);
    delete rig.proposer.barrier;
    rig.answers.alive = 404;
    await rig.pass(150);
    expect(rig.failures).toHaveLength(1);
    rig.answers = {};
    await rig.pass(60);
    expect(rig.failures).toEqual([]);
  });
});

describe('the API', () => {
  test('shows only the scheme and host of a URL', async () => {
    const rig = await started({ Hold: '0s' });
    rig.answers.ops = 500;
    await show(rig, [node], 60);
    const list = await rig.api.list(context);
    expect(list).toMatchObject([{ Name: 'ops', Origin: 'https://ops.test:8443', Queued: 1 }]);
    const shown = [list, rig.failures, await rig.test(), rig.fixture.store.timeline()];
    expect(JSON.stringify(shown)).not.toContain('hush');
  });

  test.each([
    [{ Name: 'https://a.test/hush' }, 'the name of a notifier'],
    [{ Name: 'ops' }, 'notifier ops exists'],
    [{ Type: 'hush' }, 'the type must be'],
    [{ URL: 'a.test/hush' }, 'must start with https://'],
    [{ URL: 'file:///hush' }, 'must start with https://'],
    [{ URL: 'https://a.test/hush\nhush' }, 'white space'],
    [{ URL: 'https://a.test:99999/hush' }, 'the port'],
    [{ URL: `https://a.test/${'hush'.repeat(600)}` }, 'longer than 2048'],
    [{ Hold: '5' }, 'the hold time'],
    [{ Hold: '25h' }, 'the hold time'],
    [{ Type: 'heartbeat', Hold: '5m' }, 'no hold time'],
  ])('refuses bad input %#, without repeating it', async (fields, text) => {
    const rig = new NotifyRig();
    await rig.add();
    const { message } = await rig.add('other', fields).catch((error: unknown) => error);
    expect(message).toContain(text);
    expect(message).not.toContain('hush');
  });

  test('takes ten notifiers', async () => {
    const rig = new NotifyRig();
    for (let count = 0; count < 10; count += 1) await rig.add(`n${count}`);
    await expect(rig.add()).rejects.toMatchObject({ code: 'limitExceeded' });
  });
});

describe('causes', () => {
  const node = problem('node-down', 'n1');
  const [db, web, late] = ['db', 'web', 'late'].map((name) => ({
    ...problem('service-down', name),
    CausedBy: node.ID,
  }));

  async function told(Type, ...lists) {
    const own = new NotifyRig();
    const value = newCluster({ id: 'c1', lifecycle: newClusterLifecycle({ level: newestLevel }) });
    own.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
    await own.add('ops', { Type });
    for (const list of lists) {
      own.problems = list;
      await own.pass(200);
    }
    return own.requests.map(({ body }) => body);
  }

  test('a chat is told of a cause, of its becoming critical, and of an effect that outlasts it', async () => {
    expect(
      await told(
        'ntfy',
        [node],
        [db, web, node],
        [db, web, late, node],
        [{ ...late, CausedBy: undefined }],
      ),
    ).toEqual([
      'Warning: n1 is in trouble\n  To fix: fix it',
      'Critical: n1 is in trouble\n  To fix: fix it\n  - service down: db, web',
      'Critical: late is in trouble\n  To fix: fix it\nEnded: n1 is in trouble',
    ]);
  });

  test('a chat is told of a recovery once, and then of the service that has not recovered', async () => {
    const back = problem('node-recovering', 'n1');
    const [one, two] = [db, web].map((effect) => ({ ...effect, CausedBy: back.ID }));
    expect(
      await told('ntfy', [one, two, back], [two, back], [{ ...two, CausedBy: undefined }]),
    ).toEqual([
      'Critical: n1 is in trouble\n  To fix: fix it\n  - service down: db, web',
      'Critical: web is in trouble\n  To fix: fix it\nEnded: n1 is in trouble',
    ]);
  });

  test('a JSON webhook gets every entry with its link', async () => {
    const bodies = await told('json', [db, node], [db, late, node]);
    expect(bodies.map((body) => JSON.parse(body).data.Began)).toMatchObject([[node, db], [late]]);
  });

  test('a replica that is replaced meanwhile gets no message of its own', async () => {
    const degraded = { ...problem('service-degraded', 'web'), CausedBy: node.ID };
    const bodies = await told('json', [node, degraded], [node], []);
    expect(bodies.map((body) => JSON.parse(body).data.Ended.length)).toEqual([0, 2]);
  });

  test('a chat is told of an outage that begins long after its supposed cause', async () => {
    const next = { ...late, Since: '2100-01-01T00:00:00Z' };
    expect((await told('ntfy', [db, node], [db, next, node]))[1]).toContain('late');
  });

  const planned = [db, node].map((one) => ({ ...one, Maintenance: true }));

  test('a chat is told of maintenance only once it has become a problem', async () => {
    expect(await told('ntfy', planned, [])).toEqual([]);
    expect(await told('ntfy', planned, [db, node])).toHaveLength(1);
  });

  test('a JSON webhook gets maintenance with its mark, and again without when it overruns', async () => {
    const marks = async (...lists) =>
      (await told('json', ...lists))
        .map((body) => JSON.parse(body).data)
        .map(({ Title, Began, Ended }) => [
          Title,
          ...[...Began, ...Ended].map((one) => !!one.Maintenance),
        ]);
    const marked = ['maintenance', true, true];
    expect(await marks(planned, [])).toEqual([marked, marked]);
    expect(await marks(planned, [db, node], [])).toEqual([
      marked,
      ['1 problem began', false, false],
      ['1 problem ended', false, false],
    ]);
  });
});
