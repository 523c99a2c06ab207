// Runs three managers as real daemons over loopback, and tests the loss of the leader, a log, a
// role, the quorum and a membership.
import { once } from 'node:events';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { MemberDaemon, type Answer, type NodeRow } from './lib/member-daemon.ts';
import { rewriteLog } from './lib/rewritten-log.ts';

const names = ['one', 'two', 'three'] as const;

let members: ReadonlyMap<string, MemberDaemon>;

function member(name: string): MemberDaemon {
  const found = members.get(name);
  if (found === undefined) throw new Error(`no member ${name}`);
  return found;
}

beforeEach(async () => {
  const started = await Promise.all(
    names.map((name, index) => MemberDaemon.start(name, `127.0.0.${String(21 + index)}:24780`)),
  );
  members = new Map(started.map((daemon) => [daemon.name, daemon]));
  await member('one').init();
  const { Manager } = await member('one').tokens();
  for (const name of ['two', 'three'])
    expect(await member(name).join([member('one').address], Manager)).toMatchObject({
      status: 200,
    });
  await awaitManagers('one', 3);
  await member('one').until('all of them vote', async () => {
    const log = await member('one').log(Infinity);
    return log.match(/"kind":"promote".*"outcome":"committed"/g)?.length === 2;
  });
});

afterEach(async () => {
  await Promise.all([...members.values()].map((daemon) => daemon[Symbol.asyncDispose]()));
});

/** Waits until `count` managers are reachable, as `name` sees it. */
async function awaitManagers(name: string, count: number): Promise<void> {
  await member(name).until(`${String(count)} managers are reachable`, async () => {
    const rows = [...(await member(name).nodes()).values()];
    const reachable = rows.filter((row) => row.ManagerStatus?.Reachability === 'reachable');
    return reachable.length === count;
  });
}

async function services(name: string): Promise<readonly string[]> {
  const { json } = await member(name).ask('GET', '/services');
  return (json as readonly { Spec: { Name: string } }[]).map(({ Spec }) => Spec.Name).toSorted();
}

async function row(seenFrom: string, name: string): Promise<NodeRow> {
  const found = (await member(seenFrom).nodes()).get(name);
  if (found === undefined) throw new Error(`${seenFrom} knows no node ${name}`);
  return found;
}

async function setRole(by: string, name: string, role: 'manager' | 'worker'): Promise<void> {
  const { ID } = await row(by, name);
  const { json } = await member(by).ask('GET', `/nodes/${ID}`);
  const { Version, Spec } = json as { Version: { Index: number }; Spec: object };
  const path = `/nodes/${ID}/update?version=${String(Version.Index)}`;
  const answer = await member(by).ask('POST', path, { ...Spec, Role: role });
  expect(answer).toMatchObject({ status: 200 });
}

/**
 * Demotes and promotes a manager, as its error message advises, so that it gets a fresh Raft log.
 */
async function mend(name: string): Promise<void> {
  await setRole('one', name, 'worker');
  await member(name).until('it is a worker', async () => {
    return (await member(name).swarm()).LocalNodeState === 'active';
  });
  await setRole('one', name, 'manager');
  await member(name).until('it serves', async () => (await member(name).swarm()).ControlAvailable);
}

/** Requests a forced recovery, and stops waiting if the daemon exits. */
async function recover(name: string): Promise<Answer> {
  const body = { ListenAddr: member(name).address, ForceNewCluster: true, Spec: {} };
  return await member(name).ask('POST', '/swarm/init', body);
}

test('each of them takes changes, and all show the same', async () => {
  for (const name of names) expect(await member(name).create(`by-${name}`)).toBe(201);
  for (const name of names) expect(await services(name)).toEqual(['by-one', 'by-three', 'by-two']);
});

test('a leader that is killed is replaced, and is one of them again when it is back', async () => {
  await member('one').end('SIGKILL');
  await member('two').until(
    'a change is taken',
    async () => (await member('two').create('after')) === 201,
  );
  expect(await services('three')).toEqual(['after']);
  await member('one').start();
  await awaitManagers('two', 3);
  expect(await services('one')).toEqual(['after']);
});

test('a leader that is stopped hands over first: the next change is taken at once', async () => {
  expect(await member('one').end('SIGTERM')).toBe(0);
  const changes = (await member('one').log(Infinity)).match(/^.*leadership changed.*$/gm);
  expect(changes?.at(-1)).toMatch(/"leader":\d+,"self":false/);
  expect(await member('two').create('after')).toBe(201);
});

test('a manager that lost its log comes back by itself, as another member of the same node', async () => {
  const { ID } = await row('one', 'three');
  await member('three').end('SIGKILL');
  expect(await member('one').create('meanwhile')).toBe(201);
  await rm(join(member('three').dataRoot, 'raft'), { recursive: true });
  await member('three').start();
  await member('three').until('it serves', async () => {
    return (await member('three').swarm()).ControlAvailable;
  });
  expect(await services('three')).toEqual(['meanwhile']);
  await awaitManagers('one', 3);
  expect((await row('one', 'three')).ID).toBe(ID);
});

test('a manager whose data root was put back from a copy is found out, and comes back by itself as another member of the same node', async () => {
  const three = member('three');
  const copy = join(three.directory, 'copy');
  const { ID } = await row('one', 'three');
  await three.end('SIGTERM');
  await cp(three.dataRoot, copy, { recursive: true });
  await three.start();
  await awaitManagers('one', 3);
  expect(await member('three').create('acknowledged')).toBe(201);
  await three.end('SIGTERM');
  await rm(three.dataRoot, { recursive: true });
  await cp(copy, three.dataRoot, { recursive: true });
  await three.start();
  await three.until('it says so', async () =>
    /older than what it has acknowledged.*it was set aside/.test(await three.log(Infinity)),
  );
  await three.until('it serves', async () => (await three.swarm()).ControlAvailable);
  expect(await services('three')).toEqual(['acknowledged']);
  await awaitManagers('one', 3);
  expect((await row('one', 'three')).ID).toBe(ID);
});

describe('a manager whose state differs', () => {
  async function expectStopped(): Promise<void> {
    const three = member('three');
    await three.until('it says so', async () =>
      /state of this manager differs.*demote this node/.test((await three.swarm()).Error),
    );
    expect(await three.create('refused')).toBe(503);
  }

  beforeEach(async () => {
    const three = member('three');
    expect(await three.create('original')).toBe(201);
    await three.end('SIGTERM');
    await rewriteLog(three.dataRoot, { from: 'original', to: 'tampered' });
    await three.start();
    await three.until('it serves', async () => (await three.swarm()).ControlAvailable);
    for (let at = 0; at < 70; at += 1) await member('one').create(`filler-${String(at)}`);
    await expectStopped();
  });

  test('stops, works on as a worker, and gets the state of the others when it is demoted and promoted', async () => {
    await awaitManagers('one', 2);
    await mend('three');
    expect(await services('three')).toContain('original');
  });

  test('stays stopped where nobody is left to compare with, until it is told to go on alone', async () => {
    for (const name of names) await member(name).end('SIGTERM');
    await member('three').start();
    await expectStopped();
    expect(await recover('three')).toMatchObject({ status: 200 });
    expect(await services('three')).toContain('tampered');
  });
});

describe('managers whose addresses change', () => {
  let rounds = 0;

  /**
   * Waits until every manager reports all managers as reachable at their current addresses, and has
   * accepted a write.
   */
  async function settled(): Promise<void> {
    const places = names.map((name) => member(name).address).toSorted();
    for (const name of names) {
      await member(name).until('all are reachable where they are', async () => {
        const rows = [...(await member(name).nodes()).values()];
        const reachable = rows.flatMap(({ ManagerStatus }) =>
          ManagerStatus?.Reachability === 'reachable' ? [ManagerStatus.Addr] : [],
        );
        return reachable.toSorted().join() === places.join();
      });
      rounds += 1;
      expect(await member(name).create(`change-${String(rounds)}`)).toBe(201);
    }
  }

  function elsewhere(name: string): string {
    return member(name).address.replace('127.0.0.', '127.0.1.');
  }

  test('are found again, one after the other', async () => {
    const { ID } = await row('one', 'two');
    for (const name of names) {
      await member(name).move(elsewhere(name));
      await settled();
    }
    // A configured value persists until another one is given.
    await member('two').end('SIGTERM');
    await member('two').start();
    await settled();
    expect((await row('one', 'two')).ID).toBe(ID);
    expect(
      (await member('one').swarm()).RemoteManagers?.map(({ Addr }) => Addr).toSorted(),
    ).toEqual(names.map((name) => member(name).address));
  });

  test('are found again when two of three move at once', async () => {
    await Promise.all(['one', 'three'].map((name) => member(name).move(elsewhere(name))));
    await settled();
  });

  test('are found again when all move at once, where one is told where another is', async () => {
    const [at = ''] = names.map(elsewhere);
    for (const name of names) await member(name).end('SIGKILL');
    await Promise.all(
      names.map((name) => member(name).move(elsewhere(name), { '--managers': at })),
    );
    await settled();
  });
});

describe('a role that is changed', () => {
  test('makes a worker of a manager, and a manager of a worker, in the running process', async () => {
    await setRole('one', 'three', 'worker');
    await member('three').until('it is a worker', async () => {
      const { LocalNodeState, ControlAvailable } = await member('three').swarm();
      return LocalNodeState === 'active' && !ControlAvailable;
    });
    await member('one').until('it is ready', async () => {
      const { Status, ManagerStatus } = await row('one', 'three');
      return Status.State === 'ready' && ManagerStatus === undefined;
    });
    await setRole('one', 'three', 'manager');
    await member('three').until('it serves', async () => {
      return (await member('three').swarm()).ControlAvailable;
    });
    expect(await member('three').create('web')).toBe(201);
    expect((await row('one', 'three')).ManagerStatus?.Addr).toBe(member('three').address);
  });

  test('reaches a manager that was away meanwhile', async () => {
    await member('three').end('SIGKILL');
    await setRole('one', 'three', 'worker');
    await member('one').until('it is no manager', async () => {
      return (await row('one', 'three')).ManagerStatus === undefined;
    });
    await member('three').start();
    await member('three').until('it is a worker', async () => {
      const { LocalNodeState, ControlAvailable } = await member('three').swarm();
      return LocalNodeState === 'active' && !ControlAvailable;
    });
  });
});

test('a worker that is removed by force while it runs says so, also when it starts again', async () => {
  await setRole('one', 'three', 'worker');
  await member('three').until('it is a worker', async () => {
    const { LocalNodeState, ControlAvailable } = await member('three').swarm();
    return LocalNodeState === 'active' && !ControlAvailable;
  });
  const { ID } = await row('one', 'three');
  expect(await member('one').ask('DELETE', `/nodes/${ID}?force=1`)).toMatchObject({ status: 200 });
  const saysSo = async (): Promise<boolean> =>
    (await member('three').swarm()).Error.includes('was removed from the swarm');
  await member('three').until('it says so', saysSo);
  await member('three').end('SIGTERM');
  await member('three').start();
  await member('three').until('it says so again', saysSo);
});

test('a node that was removed while it was away says so, and can leave and join again', async () => {
  await member('three').end('SIGKILL');
  await setRole('one', 'three', 'worker');
  await member('one').until('it is no manager, and down', async () => {
    const { ManagerStatus, Status } = await row('one', 'three');
    return ManagerStatus === undefined && Status.State === 'down';
  });
  const { ID } = await row('one', 'three');
  expect(await member('one').ask('DELETE', `/nodes/${ID}`)).toMatchObject({ status: 200 });
  await member('three').start();
  await member('three').until('it says so', async () => {
    return (await member('three').swarm()).Error.includes('was removed from the swarm');
  });
  expect((await member('three').swarm()).LocalNodeState).toBe('error');
  expect(await member('three').ask('POST', '/swarm/leave?force=1')).toMatchObject({ status: 200 });
  const { Worker } = await member('one').tokens();
  expect(await member('three').join([member('two').address], Worker)).toMatchObject({
    status: 200,
  });
});

test('the last of them goes on alone when told to, with all that was acknowledged', async () => {
  expect(await member('one').create('kept')).toBe(201);
  for (const name of ['one', 'two']) await member(name).end('SIGKILL');
  expect(await member('three').create('refused')).toBe(500);
  const elsewhere = member('three').address.replace(/\d+$/, '24790');
  const recovered = await member('three').ask('POST', '/swarm/init', {
    ListenAddr: elsewhere,
    ForceNewCluster: true,
    Spec: {},
  });
  expect(recovered).toMatchObject({ status: 200 });
  expect(await services('three')).toContain('kept');
  expect(await member('three').create('alone')).toBe(201);
  expect(await member('three').swarm()).toMatchObject({
    Managers: 1,
    RemoteManagers: [{ Addr: elsewhere }],
  });
  // The old entries in its own log must not mark it as excluded by the recovery.
  for (const turn of [1, 2]) {
    await member('three').end('SIGTERM');
    await member('three').start();
    await member('three').until('a change is taken', async () => {
      return (await member('three').create(`restarted-${String(turn)}`)) === 201;
    });
  }
  // The others form a majority of the old cluster, and do not know the recovered manager's new
  // address.
  for (const name of ['one', 'two']) await member(name).start();
  for (const name of ['one', 'two'])
    await member(name).until('it says that the swarm was recovered without it', async () => {
      const { LocalNodeState, Error } = await member(name).swarm();
      return LocalNodeState === 'error' && /recovered without this manager/.test(Error);
    });
  expect(await member('two').create('lost')).toBe(503);
  expect(await member('three').create('still')).toBe(201);
  expect(await member('one').ask('POST', '/swarm/leave?force=1')).toMatchObject({ status: 200 });
  const { Manager } = await member('three').tokens();
  // Retry the join: on a busy machine a manager's first certificate signing takes longer than a
  // joining node waits.
  await member('one').until('it is taken in', async () => {
    return (await member('one').join([elsewhere], Manager)).status === 200;
  });
  expect(await services('one')).toEqual(expect.arrayContaining(['alone', 'kept']));
  await member('three').end('SIGKILL');
  await member('three').start();
  await member('three').until('it serves', async () => {
    return (await member('three').swarm()).ControlAvailable;
  });
  await member('one').until(
    'a change is taken',
    async () => (await member('one').create('on')) === 201,
  );
});

describe('a manager that goes on alone', () => {
  async function endOthers(): Promise<void> {
    expect(await member('one').create('kept')).toBe(201);
    for (const name of ['one', 'two']) await member(name).end('SIGKILL');
  }

  test('while it still starts, is no error then', async () => {
    await endOthers();
    await member('three').end('SIGKILL');
    await member('three').start();
    expect(await recover('three')).toMatchObject({ status: 200 });
    expect(await member('three').swarm()).toMatchObject({
      LocalNodeState: 'active',
      ControlAvailable: true,
      Error: '',
    });
    expect(await services('three')).toEqual(['kept']);
  });

  test('and is killed on the way goes on with that when it starts again', async () => {
    await endOthers();
    const three = member('three');
    const recovered = recover('three').catch(() => undefined);
    const identity = join(three.dataRoot, 'node', 'identity.json');
    await three.until('it begins', async () =>
      (await readFile(identity, 'utf8')).includes('recoversAs'),
    );
    await three.end('SIGKILL');
    await recovered;
    await three.start();
    await three.until('a change is taken', async () => (await three.create('alone')) === 201);
    for (const name of ['one', 'two']) await member(name).start();
    for (const name of ['one', 'two'])
      await member(name).until('it says that the swarm was recovered without it', async () =>
        /recovered without this manager/.test((await member(name).swarm()).Error),
      );
    expect(await services('three')).toEqual(['alone', 'kept']);
    expect(await readFile(identity, 'utf8')).not.toContain('recoversAs');
  });

  test('is disturbed neither by a second try nor by a leave, and ends when it is told to', async () => {
    const three = member('three');
    await endOthers();
    const first = recover('three');
    await three.until('it begins', async () => (await three.swarm()).LocalNodeState === 'pending');
    const busy = {
      status: 503,
      json: { message: expect.stringContaining('recovering a swarm; try again') as string },
    };
    expect(
      await Promise.all([recover('three'), three.ask('POST', '/swarm/leave?force=1')]),
    ).toEqual([busy, busy]);
    expect(await first).toMatchObject({ status: 200 });
    expect(await services('three')).toEqual(['kept']);
    const again = recover('three').catch(() => undefined);
    await three.until('it begins', async () => (await three.swarm()).LocalNodeState === 'pending');
    expect(await three.end('SIGTERM')).toBe(0);
    await again;
    await three.start();
    await three.until('a change is taken', async () => (await three.create('alone')) === 201);
  });

  test('needs its log whole: with a damaged one nothing is changed, and the others mend it', async () => {
    const three = member('three');
    expect(await three.create('kept')).toBe(201);
    await three.end('SIGTERM');
    const wal = join(three.dataRoot, 'raft', 'wal');
    const segment = join(wal, (await readdir(wal)).find((name) => name.endsWith('.wal')) ?? '');
    await writeFile(segment, (await readFile(segment)).fill(0xff, 530, 540));
    await three.start();
    const saysSo = async (): Promise<boolean> => /log is damaged/.test((await three.swarm()).Error);
    await three.until('it says so', saysSo);
    const { status, json } = await recover('three');
    expect([status, (json as { message: string }).message]).toEqual([
      400,
      expect.stringContaining('this manager cannot force a new cluster: the log is damaged'),
    ]);
    await three.until('it says so again', saysSo);
    expect((await three.swarm()).RemoteManagers).toHaveLength(3);
    await mend('three');
    expect(await services('three')).toEqual(['kept']);
  });

  test('needs its log: without it nothing is changed, and it comes back with that of the others', async () => {
    await endOthers();
    const three = member('three');
    await three.end('SIGKILL');
    await rm(join(three.dataRoot, 'raft'), { recursive: true });
    await three.start();
    const { status, json } = await recover('three');
    expect([status, (json as { message: string }).message]).toEqual([
      400,
      expect.stringContaining('the log of this manager is gone'),
    ]);
    for (const name of ['one', 'two']) await member(name).start();
    await three.until('it serves', async () => (await three.swarm()).ControlAvailable);
    expect(await services('three')).toEqual(['kept']);
  });
});

test('a manager whose port is taken does not leave unforced, and serves once the port is free', async () => {
  const one = member('one');
  expect(await one.create('kept')).toBe(201);
  await one.end('SIGKILL');
  const [host = '', port = ''] = one.address.split(':');
  const inTheWay = createServer().listen(Number(port), host);
  await once(inTheWay, 'listening');
  await one.start();
  await one.until('it fails', async () => (await one.swarm()).LocalNodeState === 'error');
  const { status, json } = await one.ask('POST', '/swarm/leave');
  expect([status, (json as { message: string }).message]).toEqual([
    503,
    expect.stringContaining('Doing so may lose the consensus of your cluster'),
  ]);
  // The node's tasks keep running: its worker connects to another manager.
  const { ID } = await row('two', 'one');
  const hasSession = new RegExp(`"nodeId":"${ID}".*node has a session`);
  await member('two').until('its worker has a session', async () => {
    const logs = ['two', 'three'].map((name) => member(name).log(Infinity));
    return (await Promise.all(logs)).some((log) => hasSession.test(log));
  });
  inTheWay.close();
  await one.until('it serves', async () => (await one.swarm()).ControlAvailable);
  expect(await one.swarm()).toMatchObject({ LocalNodeState: 'active', Error: '' });
  expect(await services('one')).toEqual(['kept']);
});
