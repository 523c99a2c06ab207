/**
 * A swarm of three managers and a worker on four hosts, as people use it: through the stock command on any manager, while managers are
 * killed, frozen, cut off, fill their disks and restart. A client outside keeps its own record of what was acknowledged.
 */
import { slowManagerSteps } from './lib/slow-manager-steps.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { limits } from '../../common/pure/limits.ts';
import type { Host } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { createCronJob } from './lib/cron-job.ts';
import { Endurance } from './lib/endurance.ts';
import { nightSteps } from './lib/night-steps.ts';
import { notifySteps } from './lib/notify-steps.ts';
import { eventually } from './lib/shoal-node.ts';
import { Writer } from './lib/writer.ts';
import { logSteps } from './log-steps.ts';

const minuteMs = 60_000;

let bed: Testbed;
let swarm: Swarm;
let life: Endurance;

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 4, diskBytes: 256 * 1024 * 1024 });
  swarm = await Swarm.form(shoalSwarm, bed.hosts.slice(0, 3), bed.hosts.slice(3));
  life = new Endurance(bed, swarm, 4);
}, 5 * minuteMs);

afterAll(async () => {
  await life.writer.stop();
  await bed[Symbol.asyncDispose]();
}, minuteMs);

/** Creates and removes large services until `bytes` bytes have been appended to the Raft log. */
async function writeToLog(via: Host, bytes: number): Promise<void> {
  const ballast = 'x'.repeat(limits.specBytes - 1024);
  const spec = {
    Name: 'large',
    Labels: { ballast },
    TaskTemplate: { ContainerSpec: { Image: bed.image } },
    Mode: { Replicated: { Replicas: 0 } },
  };
  for (let written = 0; written < bytes; written += ballast.length) {
    expect(await via.api('POST', '/services/create', spec)).toMatchObject({ status: 201 });
    expect(await via.api('DELETE', '/services/large')).toMatchObject({ status: 200 });
  }
}

test('a schedule fires once though the leader dies at its time', async () => {
  const leader = await swarm.agreedLeader();
  const host = swarm.managers.find((other) => other !== leader) ?? leader;
  const dueMs = Math.ceil((Date.now() + 10_000) / minuteMs) * minuteMs;
  await createCronJob(bed, `${String(new Date(dueMs).getUTCMinutes())} * * * *`);
  await sleep(Math.max(0, dueMs - Date.now()));
  await leader.kill();
  const history = ['job', 'history', '--format', '{{.Run}} {{.Trigger}} {{.State}}', 'greet'];
  await eventually('the run is complete', async () =>
    (await host.shoal(...history)).stdout.includes('complete') ? true : undefined,
  );
  await leader.startDaemon();
  await swarm.settled();
  expect((await leader.shoal(...history)).stdout).toBe('0 schedule complete');
  expect((await host.mustDocker('service', 'logs', '--raw', 'greet')).trim()).toBe('hello');
  await host.mustDocker('service', 'rm', 'greet');
});

describe('placement', { timeout: minuteMs }, () => {
  /** Runs a `docker` command whose arguments contain no spaces. */
  const docker = async (command: string): Promise<string> =>
    await swarm.must(bed.host(1), ...command.split(' '));
  const nodesOf = async (service: string): Promise<string> => {
    const nodes = await docker(`service ps -f desired-state=running --format {{.Node}} ${service}`);
    return nodes.split('\n').toSorted().join(' ');
  };
  const create = 'service create -q --stop-grace-period 1s --update-monitor 100ms';
  const three = '--constraint node.role==manager';

  test('stays even through a start-first update', async () => {
    await docker(
      `${create} --name even --replicas 6 --update-order start-first ${three} ${bed.image}`,
    );
    await docker('service update -q --force even');
    expect(await nodesOf('even')).toBe('n1 n1 n2 n2 n3 n3');
    await docker('service rm even');
  });

  test('finds the one node that has the image after one rejection by each other node', async () => {
    const image = `${bed.image.replace(/:[^:/]*$/, '')}:local`;
    await bed.host(3).dockerOfEngine('pull', bed.image);
    await bed.host(3).dockerOfEngine('tag', bed.image, image);
    await docker(`${create} --name rare --no-resolve-image --restart-delay 1s ${three} ${image}`);
    expect(await nodesOf('rare')).toBe('n3');
    expect((await docker('service ps -q rare')).split('\n').length).toBeLessThanOrEqual(3);
    await docker('service rm rare');
  });

  test('counts no task of a worker that has left', async () => {
    await docker(`${create} --name each --mode global ${bed.image}`);
    await swarm.must(bed.host(4), 'swarm', 'leave');
    await eventually('three of three run', async () => {
      const replicas = await docker('service ls -f name=each --format {{.Replicas}}');
      return replicas === '3/3' ? true : undefined;
    });
    await docker('service rm each');
    await docker('node rm n4');
    await swarm.join(bed.host(4), 'worker', bed.host(1));
    await swarm.settled();
  });
});

describe('notifications', () => {
  notifySteps(() => ({ bed, swarm }));
});

describe('short of CPU', () => {
  slowManagerSteps(() => ({ bed, swarm }));
});

describe('every manager', () => {
  test('shows all nodes, and who leads', async () => {
    const seen = await Promise.all(swarm.managers.map(async (host) => await swarm.nodes(host)));
    for (const nodes of seen) {
      expect(nodes.map(({ hostname, status }) => `${hostname} ${status}`)).toEqual([
        'n1 Ready',
        'n2 Ready',
        'n3 Ready',
        'n4 Ready',
      ]);
      expect(nodes.filter(({ managerStatus }) => managerStatus === 'Leader')).toHaveLength(1);
    }
    const worker = await swarm.docker(bed.host(4), 'node', 'ls');
    expect(worker.stderr).toContain("Worker nodes can't be used to view or modify cluster state");
  });

  test('takes changes, and shows what was changed through another one at once', async () => {
    const first = bed.host(1);
    const second = bed.host(2);
    const third = bed.host(3);
    await life.createWeb(third, '-p', '8080:80');
    expect(
      await swarm.must(second, 'service', 'inspect', 'web', '--format', '{{.Spec.Name}}'),
    ).toBe('web');
    const nodes = await swarm.must(second, 'service', 'ps', 'web', '--format', '{{.Node}}');
    expect(new Set(nodes.split('\n')).size).toBe(4);
    for (const host of bed.hosts) {
      const answer = await eventually(`the port answers on ${host.name}`, () =>
        bed.curl(host, 8080),
      );
      expect(answer).not.toBe('');
    }
    await swarm.must(first, 'service', 'update', '--detach', '--label-add', 'a=b', 'web');
    expect(
      await swarm.must(third, 'service', 'inspect', 'web', '--format', '{{.Spec.Labels.a}}'),
    ).toBe('b');
  });

  test('lets other hosts reach its two TLS ports, VXLAN and what is published, and no more', async () => {
    for (const host of swarm.managers) {
      const { stdout } = await host.engine.exec('ss', ['-Hltun']);
      const places = stdout.match(/\S+:\d+(?= )/g) ?? [];
      // The socket for peer reports gets only what the nftables table readdresses to it.
      const open = places.filter((place) => !/^(?:127\.|255\.255\.255\.255:4753$)/.test(place));
      const ports = new Set(open.map((place) => Number(place.split(':').at(-1))));
      expect(ports).toEqual(new Set([2377, 2378, 4789, 8080]));
    }
  });

  test('reports the events of changes made through any manager', async () => {
    const until = String(Math.ceil(Date.now() / 1000));
    const which = ['--since', '1', '--until', until, '-f', 'type=service', '-f', 'service=web'];
    const format = ['--format', '{{.Action}} {{.Actor.Attributes.name}}'];
    for (const host of swarm.managers) {
      const events = await swarm.must(host, 'events', ...which, ...format);
      expect(events).toMatch(/^create web\nupdate web/);
    }
  });
});

describe('what was acknowledged stays, and what runs is not touched', () => {
  beforeAll(() => {
    life.writer.start();
  });

  test('when the leader is frozen', { timeout: 3 * minuteMs }, async () => {
    const leader = await swarm.agreedLeader();
    await life.endure(
      () => {
        leader.pause();
      },
      () => {
        leader.resume();
      },
    );
  });

  test(
    'when the leader is cut off from the other managers',
    { timeout: 3 * minuteMs },
    async () => {
      const leader = await swarm.agreedLeader();
      const others = swarm.managers.filter((host) => host !== leader);
      await life.endure(
        () => bed.part([leader], others),
        () => bed.lose([]),
      );
    },
  );

  test('when the leader hears nobody and is heard by all', { timeout: 3 * minuteMs }, async () => {
    const leader = await swarm.agreedLeader();
    const others = swarm.managers.filter((host) => host !== leader);
    await life.endure(
      () => bed.lose(others.map((other) => ({ from: other.number, to: leader.number }))),
      () => bed.lose([]),
    );
  });

  test('when the log of the leader can grow no more', { timeout: 3 * minuteMs }, async () => {
    const leader = await swarm.agreedLeader();
    const others = swarm.managers.filter((host) => host !== leader);
    await life.endureFullDisks([leader], async () => {
      // The Raft log preallocates its current segment and a spare one, so write enough to fill
      // both.
      for (const via of others) await writeToLog(via, 1.2 * limits.walSegmentBytes);
      expect((await swarm.agreedLeader(others)).name).not.toBe(leader.name);
    });
  });

  test('when all managers are killed at once', { timeout: 3 * minuteMs }, async () => {
    const before = await life.running();
    await Promise.all(swarm.managers.map((host) => host.kill()));
    await Promise.all(swarm.managers.map((host) => host.startDaemon()));
    await life.writer.until(life.writer.acknowledged.length + 5);
    await life.expectWhole(before);
  });

  test(
    'no write fails when the leader stops in order, for a client that tries once more',
    { timeout: 3 * minuteMs },
    async () => {
      const leader = await swarm.agreedLeader();
      await life.writer.stop();
      const gentle = new Writer(swarm, bed.image, { attempts: 2 });
      gentle.start();
      await gentle.until(5);
      await leader.stop();
      await gentle.until(gentle.acknowledged.length + 20);
      await gentle.stop();
      expect(gentle.failures).toEqual([]);
      await leader.startDaemon();
      await swarm.settled();
      await life.expectAcknowledged(swarm.managers, gentle);
    },
  );
});

test(
  'a locked manager keeps its containers and ports, and serves once it is unlocked',
  { timeout: 3 * minuteMs },
  async () => {
    const host = bed.host(2);
    const before = await life.running();
    expect(await life.running([host])).not.toEqual([]);
    await swarm.must(host, 'swarm', 'update', '--autolock=true');
    const UnlockKey = await swarm.must(bed.host(1), 'swarm', 'unlock-key', '-q');
    await host.stop();
    await host.startDaemon();
    try {
      const refused = await swarm.docker(host, 'service', 'ls');
      expect(refused.stderr).toContain('Swarm is encrypted and needs to be unlocked');
      expect(await bed.curl(host, 8080)).toMatch(/\S/);
      expect(await life.running()).toEqual(before);
    } finally {
      await host.api('POST', '/swarm/unlock', { UnlockKey });
    }
    await life.expectWhole(before);
    await swarm.must(host, 'swarm', 'update', '--autolock=false');
  },
);

// These may move tasks, so they follow the steps that compare containers.
describe('the logs of a service', () => {
  logSteps(() => ({ bed, swarm }));
});

describe('the morning after', () => {
  nightSteps(() => ({ bed, swarm }));
});

test(
  'a manager that is demoted works on as a worker, and a node that has left is removed',
  { timeout: 3 * minuteMs },
  async () => {
    const first = bed.host(1);
    const second = bed.host(2);
    await swarm.must(first, 'node', 'demote', 'n2');
    await eventually('n2 is a worker', async () => {
      const nodes = await swarm.nodes(first);
      return nodes.find(({ hostname }) => hostname === 'n2')?.managerStatus === ''
        ? true
        : undefined;
    });
    const refused = await swarm.docker(first, 'node', 'rm', 'n2');
    expect(refused.stderr).toMatch(/is not down and can't be removed/);
    await eventually('n2 answers as a worker', async () => {
      const answer = await swarm.docker(second, 'node', 'ls');
      return answer.stderr.includes("Worker nodes can't be used") ? true : undefined;
    });
    // The node's manager has stopped, but its persisted role changes a moment later.
    await eventually('n2 leaves as a worker', async () => {
      const left = await swarm.docker(second, 'swarm', 'leave');
      return left.code === 0 ? true : undefined;
    });
    await eventually('n2 is removed', async () => {
      const removed = await swarm.docker(first, 'node', 'rm', 'n2');
      return removed.code === 0 ? true : undefined;
    });
    await swarm.join(second, 'manager', first);
    await eventually('n2 is a manager again', async () => {
      const nodes = await swarm.nodes(first);
      return nodes.filter(({ managerStatus }) => managerStatus !== '').length === 3
        ? true
        : undefined;
    });
  },
);

test('one manager of a lost quorum goes on alone', { timeout: 3 * minuteMs }, async () => {
  const first = bed.host(1);
  const second = bed.host(2);
  const third = bed.host(3);
  await Promise.all([second.kill(), third.kill()]);
  const lost = await swarm.docker(first, 'service', 'ls');
  expect(lost.stderr).toContain('The swarm does not have a leader');
  const init = ['swarm', 'init', '--force-new-cluster', '--advertise-addr', first.address];
  await swarm.must(first, ...init);
  expect(await life.replicas(first)).toMatch(/\/4$/);
  const areDown = async (): Promise<true | undefined> => {
    const nodes = await swarm.nodes(first);
    return nodes.filter(({ status }) => status === 'Down').length === 2 ? true : undefined;
  };
  await eventually('the lost hosts are down', areDown, limits.nodeGraceMs + 15_000);
  await eventually('what ran on them runs on those that are left', async () => {
    const format = ['--format', '{{.Node}} {{.CurrentState}}'];
    const wanted = ['--filter', 'desired-state=running'];
    const lines = await swarm.must(first, 'service', 'ps', 'web', ...wanted, ...format);
    const left = lines.split('\n').filter((line) => /^n[14] Running/.test(line));
    return left.length === 4 ? true : undefined;
  });
  const create = ['service', 'create', '--detach', '--name', 'after', '--replicas', '0'];
  await swarm.must(first, ...create, bed.image);
});
