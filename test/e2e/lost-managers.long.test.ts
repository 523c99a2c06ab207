/**
 * Five managers on five hosts lose up to two members: killed, partitioned, or without their log
 * or disk. Acknowledged writes survive, containers keep running, and each manager
 * recovers as docs/guides/recovery.md describes.
 */
import { mkdtemp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { Endurance } from './lib/endurance.ts';
import { eventually } from './lib/shoal-node.ts';

const minuteMs = 60_000;
const timeout = 3 * minuteMs;

let bed: Testbed;
let swarm: Swarm;
let life: Endurance;

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 5, diskBytes: 256 * 1024 * 1024 });
  swarm = await Swarm.form(shoalSwarm, bed.hosts);
  life = new Endurance(bed, swarm, 5);
  await life.createWeb(bed.host(2));
  life.writer.start();
}, 5 * minuteMs);

// Heal the network, because a partition left by a failed test would fail all later tests.
afterEach(async () => {
  await bed?.lose([]);
});

afterAll(async () => {
  await life?.writer.stop();
  await bed?.[Symbol.asyncDispose]();
}, minuteMs);

/** Splits the five managers into the leader with one follower, and the other three. */
async function twoAndThree(): Promise<readonly [readonly Host[], readonly Host[]]> {
  const leader = await swarm.agreedLeader();
  const others = swarm.managers.filter((host) => host !== leader);
  return [[leader, ...others.slice(0, 1)], others.slice(1)];
}

/** Returns a manager that is not the leader. */
async function follower(): Promise<Host> {
  const leader = await swarm.agreedLeader();
  const host = swarm.managers.find((one) => one !== leader && one !== bed.host(1));
  if (host === undefined) throw new Error('there is only one manager');
  return host;
}

async function idOf(host: Host): Promise<string> {
  return await host.mustDocker('info', '--format', '{{.Swarm.NodeID}}');
}

/**
 * Asserts that `host` accepts no write. It reports "no leader" once its leader has stepped down,
 * which may be after the others have elected a new one.
 */
async function untilRefused(host: Host): Promise<void> {
  const create = ['service', 'create', '--detach', '--name', `lost-${host.name}`];
  await eventually(`${host.name} knows no leader`, async () => {
    const refused = await swarm.docker(host, ...create, '--replicas', '0', bed.image);
    expect(refused).toMatchObject({ code: 1 });
    return refused.stderr.includes('The swarm does not have a leader') ? true : undefined;
  });
}

async function until(what: string, look: () => Promise<boolean>): Promise<void> {
  await eventually(what, async () => ((await look()) ? true : undefined), minuteMs);
}

async function untilInfoSays(host: Host, text: RegExp): Promise<void> {
  await until(`${host.name} says ${String(text)}`, async () => {
    const { stdout, stderr } = await host.docker('info');
    return text.test(stdout + stderr);
  });
}

/**
 * Copies the host's Raft directory to a place that every host can read. @returns the path of the
 * copy
 */
async function copyLog(host: Host): Promise<string> {
  const copy = await mkdtemp(join(host.node.directory, 'log-'));
  await host.engine.exec('cp', ['-aT', `${host.node.dataRoot}/raft`, copy]);
  return copy;
}

async function replaceLog(host: Host, copy: string): Promise<void> {
  await host.engine.exec('rm', ['-r', `${host.node.dataRoot}/raft`]);
  await host.engine.exec('mv', [copy, `${host.node.dataRoot}/raft`]);
}

/** Waits until node `id` is `Down`, then demotes and removes it through the manager `via`. */
async function takeOut(id: string, via: Host): Promise<void> {
  await until('the old node is down', async () =>
    (await swarm.nodes(via)).some((node) => node.id === id && node.status === 'Down'),
  );
  await swarm.must(via, 'node', 'demote', id);
  await swarm.must(via, 'node', 'rm', id);
}

describe('two of five managers', () => {
  test('may be frozen together, the leader among them', { timeout }, async () => {
    const [two] = await twoAndThree();
    await life.endure(
      () => {
        for (const host of two) host.pause();
      },
      () => {
        for (const host of two) host.resume();
      },
    );
  });

  test('may have no room on their disks, the leader among them', { timeout }, async () => {
    const [two] = await twoAndThree();
    await life.endureFullDisks(two);
  });

  test('may restart at a time, until all have', { timeout }, async () => {
    const before = await life.running();
    const { managers } = swarm;
    for (const two of [managers.slice(0, 2), managers.slice(2, 4), managers.slice(4)]) {
      await Promise.all(two.map((host) => host.stop()));
      await life.writer.until(life.writer.acknowledged.length + 6);
      await Promise.all(two.map((host) => host.startDaemon()));
      await life.expectWhole(before);
    }
  });

  test('may be parted from three: these take writes, and they take none', { timeout }, async () => {
    const [two, three] = await twoAndThree();
    const [first = bed.host(1)] = three;
    const kept = await life.running(three);
    await bed.part(two, three);
    await eventually('the three have a leader of their own', async () => {
      const leader = await swarm.leader(first);
      return leader !== undefined && three.includes(leader) ? leader : undefined;
    });
    for (const host of two) await untilRefused(host);
    await life.writer.until(life.writer.acknowledged.length + 6);
    // Two of five are over a third of the nodes, so their tasks move only after 30 s.
    const areDown = async () =>
      (await swarm.nodes(first)).filter(({ status }) => status === 'Down').length === 2 ||
      undefined;
    await eventually('the two are down', areDown, minuteMs);
    await life.untilAllRun(first);
    await bed.lose([]);
    await swarm.settled();
    await life.expectAcknowledged();
    await eventually('what runs twice is stopped', async () =>
      (await life.running()).length === 5 ? true : undefined,
    );
    expect(await life.running(three)).toEqual(expect.arrayContaining([...kept]));
    // A write that was definitely refused must not take effect later.
    const names = await swarm.must(bed.host(1), 'service', 'ls', '--format', '{{.Name}}');
    expect(names).not.toContain('lost-');
  });

  test(
    'a leader that hears all and is heard by nobody is followed by another',
    { timeout },
    async () => {
      const leader = await swarm.agreedLeader();
      const others = swarm.managers.filter((host) => host !== leader);
      await life.endure(
        () => bed.lose(others.map((other) => ({ from: leader.number, to: other.number }))),
        () => bed.lose([]),
      );
    },
  );

  test('a manager that hears only some of the others disturbs nobody', { timeout }, async () => {
    const leader = await swarm.agreedLeader();
    const host = await follower();
    await life.endure(
      () => bed.part([host], [leader]),
      async () => {
        expect(await swarm.leader(leader)).toBe(leader);
        await bed.lose([]);
      },
    );
  });
});

describe('a manager that lost', () => {
  test(
    'part of its log works on as a worker, and gets it from the others',
    { timeout },
    async () => {
      const host = await follower();
      const via = await swarm.agreedLeader();
      const id = await idOf(host);
      await host.stop();
      const damage = `dd if=/dev/urandom of=$(ls ${host.node.dataRoot}/raft/wal/* | head -n 1) bs=1 count=8 seek=700 conv=notrunc`;
      await host.engine.exec('sh', ['-c', damage]);
      await host.startDaemon();
      await untilInfoSays(host, /log is damaged.*demote this node there and promote it again/);
      await until('it is there as a node', async () =>
        (await swarm.nodes(via)).some((node) => node.id === id && node.status === 'Ready'),
      );
      await life.untilAllRun(via);
      await swarm.must(via, 'node', 'demote', id);
      await swarm.must(via, 'node', 'promote', id);
      await swarm.settled();
      expect(await idOf(host)).toBe(id);
      await life.expectAcknowledged();
    },
  );

  test('its log for an older copy says so, and comes back by itself', { timeout }, async () => {
    const host = await follower();
    const id = await idOf(host);
    await host.stop();
    const copy = await copyLog(host);
    await host.startDaemon();
    await swarm.settled();
    await life.writer.until(life.writer.acknowledged.length + 6);
    await life.expectAcknowledged([host]);
    // Kill the leader too, so that the next leader has never had an acknowledgement from this
    // manager.
    await life.endureDeath([host, await swarm.agreedLeader()], () => replaceLog(host, copy));
    expect(await readFile(host.node.logPath, 'utf8')).toContain(
      'older than what it has acknowledged',
    );
    expect(await idOf(host)).toBe(id);
  });

  test('its log in a swap with another says so, and what helps', { timeout }, async () => {
    const one = bed.host(2);
    const other = bed.host(3);
    const via = bed.host(1);
    const ids = [await idOf(one), await idOf(other)];
    const before = await life.running();
    await Promise.all([one.stop(), other.stop()]);
    const [ones, others] = await Promise.all([copyLog(one), copyLog(other)]);
    await Promise.all([replaceLog(one, others), replaceLog(other, ones)]);
    await Promise.all([one.startDaemon(), other.startDaemon()]);
    for (const host of [one, other])
      await untilInfoSays(host, /belongs to another member.*demote this node there and promote it/);
    await swarm.must(via, 'node', 'demote', ...ids);
    await swarm.must(via, 'node', 'promote', ...ids);
    await life.expectWhole(before);
  });

  test('all of its disk joins anew, and its old row is taken out', { timeout }, async () => {
    const host = await follower();
    const id = await idOf(host);
    const via = await swarm.agreedLeader();
    await host.wipe();
    await host.startDaemon();
    expect(await host.mustDocker('info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('inactive');
    await takeOut(id, via);
    await swarm.join(host, 'manager', via);
    await swarm.settled();
    expect(await idOf(host)).not.toBe(id);
    await life.untilAllRun(host);
    await life.expectAcknowledged();
  });

  test(
    'its will to lead leaves by force: another leads, and its replicas run elsewhere',
    { timeout },
    async () => {
      const leader = await swarm.agreedLeader();
      const id = await idOf(leader);
      const via = await follower();
      await leader.mustDocker('swarm', 'leave', '--force');
      expect(await leader.containers()).toEqual([]);
      await life.writer.until(life.writer.acknowledged.length + 6);
      await life.untilAllRun(via);
      await takeOut(id, via);
      await swarm.join(leader, 'manager', via);
      await swarm.settled();
      await life.expectAcknowledged();
    },
  );
});

describe('managers whose hosts get other addresses', () => {
  async function readdress(hosts: readonly Host[], first: number): Promise<void> {
    await Promise.all(
      hosts.map((host) => host.readdress(`10.99.0.${String(first + host.number)}`)),
    );
  }

  /**
   * Waits until every manager reports the current address of every other one and accepts a command.
   */
  async function found(): Promise<void> {
    await swarm.settled();
    const places = bed.hosts.map(({ name, address }) => `${name} ${address} ${address}:2377`);
    const format = '{{.Description.Hostname}} {{.Status.Addr}} {{.ManagerStatus.Addr}}';
    for (const via of bed.hosts) {
      await until(`${via.name} knows where all are`, async () => {
        const ids = (await swarm.nodes(via)).map(({ id }) => id);
        const shown = await swarm.must(via, 'node', 'inspect', '--format', format, ...ids);
        return shown.split('\n').toSorted().join() === places.toSorted().join();
      });
      const create = ['service', 'create', '--detach', '--replicas', '0', bed.image];
      await via.mustDocker(...create);
    }
  }

  test(
    'go on while their daemons run: one, the leader, and three at once',
    { timeout },
    async () => {
      await life.endure(async () => readdress([await follower()], 100), found);
      await life.endure(async () => readdress([await swarm.agreedLeader()], 110), found);
      await life.endure(() => readdress(bed.hosts.slice(1, 4), 120), found);
    },
  );

  test('are found when their daemons start again', { timeout }, async () => {
    const [two] = await twoAndThree();
    await life.endureDeath(two, () => readdress(two, 130));
    await found();
  });

  test(
    'are found where all moved while they were away, and one is named',
    { timeout },
    async () => {
      const before = await life.running();
      await Promise.all(bed.hosts.map((host) => host.kill()));
      await readdress(bed.hosts, 140);
      const first = `${bed.host(1).address}:2377`;
      await Promise.all(bed.hosts.map((host) => host.startDaemon({ '--managers': first })));
      await found();
      await life.expectWhole(before);
    },
  );
});

test('a power failure of all hosts at once loses nothing', { timeout: 5 * minuteMs }, async () => {
  const ids = await Promise.all(bed.hosts.map(idOf));
  await Promise.all(bed.hosts.map((host) => host.powerOff()));
  await Promise.all(bed.hosts.map((host) => host.powerOn()));
  await life.writer.until(life.writer.acknowledged.length + 5);
  await swarm.settled();
  await life.untilAllRun(bed.host(3));
  await life.expectAcknowledged();
  expect(await Promise.all(bed.hosts.map(idOf))).toEqual(ids);
});

test(
  'managers of before a forced recovery are told, though they are a majority, and join again',
  { timeout: 5 * minuteMs },
  async () => {
    await life.writer.stop();
    const [first, ...others] = bed.hosts;
    if (first === undefined) throw new Error('there are no hosts');
    await Promise.all(others.map((host) => host.kill()));
    const init = ['swarm', 'init', '--force-new-cluster', '--advertise-addr', first.address];
    await first.mustDocker(...init);
    await life.expectAcknowledged([first]);
    const create = ['service', 'create', '--detach', '--name', 'after', '--replicas', '0'];
    await first.mustDocker(...create, bed.image);
    await Promise.all(others.map((host) => host.startDaemon()));
    for (const host of others)
      await until('it knows that the swarm was recovered without it', async () => {
        const { stdout, stderr } = await host.docker('info');
        return (stdout + stderr).includes('recovered without this manager');
      });
    const nodes = await swarm.nodes(first);
    expect(nodes.filter(({ managerStatus }) => managerStatus !== '')).toHaveLength(1);
    for (const host of others) await host.mustDocker('swarm', 'leave', '--force');
    for (const host of others) await swarm.join(host, 'manager', first);
    await life.untilAllRun(first);
    await life.expectAcknowledged();
    expect(await first.mustDocker('service', 'ls', '--format', '{{.Name}}')).toContain('after');
    const names = await swarm.must(bed.host(5), 'service', 'ls', '--format', '{{.Name}}');
    expect(names.split('\n')).toContain('after');
  },
);
