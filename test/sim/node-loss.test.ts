/**
 * Tests how soon a simulated cluster with peer probes marks a lost node as down, including during
 * leader changes.
 */
import { expect, test } from 'vitest';

import { limits } from '../../common/pure/limits.ts';
import { NodeState, TaskState } from '../../proto/gen/objects.ts';
import { isLongRun } from '../lib/long-run.ts';
import { HttpClient } from './clients/http-client.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { SimNode } from './machines/sim-node.ts';
import type { World } from './world.ts';

const nodeCount = 7;
const fast = { linkMs: 1, peerMs: 1, diskMs: 0.5, engineCallMs: 10, engineEventMs: 0 };
const shape = { managers: 3, workers: nodeCount - 3, probes: 1, heartbeatMs: 5000, autolock: 0 };

/** Runs `script` once every node runs one replica of a service with a published port. */
async function simulate(
  seed: number,
  script: (world: World, workers: readonly SimNode[]) => Promise<void>,
): Promise<ReadonlySet<string>> {
  const { violation, seen } = await runSeed({
    seed,
    options: { ...calmOptions(seed), ...fast, ...shape },
    script: async (world) => {
      // A leader that is elected right after the managers started waits longer for the nodes.
      await world.sleep(limits.sessionReturnMs);
      await new HttpClient(world, 'user').ask('POST', '/services/create', {
        Name: 'web',
        TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
        Mode: { Replicated: { Replicas: nodeCount } },
        EndpointSpec: { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 8000 }] },
      });
      await world.sleep(5000 + world.random.fork('phase').below(5000));
      expect(containers(world.nodes)).toHaveLength(nodeCount);
      await script(world, world.nodes.slice(shape.managers));
    },
  });
  expect(violation).toBeUndefined();
  return seen;
}

function containers(nodes: readonly SimNode[]): string[] {
  const all = nodes.flatMap(({ engine }) => engine.containers());
  return all.filter(({ status }) => status === 'running').map(({ id }) => id);
}

function isDown(world: World, { nodeId }: SimNode): boolean {
  return world.manager?.view.node(nodeId)?.status.state === NodeState.nodeDown;
}

/**
 * Waits up to a virtual minute for `holds` to become true, and returns the virtual milliseconds
 * that passed.
 */
async function msUntil(world: World, holds: () => boolean): Promise<number> {
  const startMs = world.clock.nowMs();
  while (!holds() && world.clock.nowMs() - startMs < 60_000) await world.sleep(100);
  return world.clock.nowMs() - startMs;
}

/** Kills the leader's daemon, and restarts it 5 s later, when another manager leads. */
async function changeLeader(world: World): Promise<void> {
  await msUntil(world, () => world.leader !== undefined);
  const { leader } = world;
  world.kill(leader);
  await world.sleep(5000);
  world.ensureUp(leader);
}

const seeds = isLongRun ? [1, 2, 3, 4, 5] : [1];

test.each(seeds)('the replicas of a worker without power run elsewhere (seed %i)', async (seed) => {
  await simulate(seed, async (world, [lost]) => {
    world.losePower(lost);
    const movedMs = await msUntil(world, () => {
      const tasks = [...world.manager.view.tasks()].filter(({ nodeId }) => nodeId !== lost.nodeId);
      return tasks.filter((task) => task.reportedState === TaskState.running).length === nodeCount;
    });
    expect(movedMs).toBeGreaterThan(3500);
    expect(movedMs).toBeLessThan(5500);
    await world.restorePower(lost);
  });
});

test.each(seeds)('a leader without power is given up by the next one (seed %i)', async (seed) => {
  await simulate(seed, async (world) => {
    const { leader } = world;
    world.losePower(leader);
    expect(await msUntil(world, () => isDown(world, leader))).toBeLessThan(7000);
    await world.sleep(20_000);
    expect(world.nodes.filter((node) => isDown(world, node))).toEqual([leader]);
    await world.restorePower(leader);
  });
});

test.each(seeds)('a daemon that is down for 20 s keeps its containers (seed %i)', async (seed) => {
  const seen = await simulate(seed, async (world, [worker]) => {
    const before = containers(world.nodes);
    world.kill(worker);
    await world.sleep(13_000);
    await changeLeader(world);
    await world.sleep(2000);
    world.ensureUp(worker);
    await world.sleep(20_000);
    expect(containers(world.nodes)).toEqual(before);
  });
  expect(seen).not.toContain('node marked down');
});

test.each(seeds)('slow nodes raise no false alarm (seed %i)', async (seed) => {
  const seen = await simulate(seed, async (world, [lagging, stalling]) => {
    const { rates } = lagging.link;
    lagging.link.rates = { ...rates, delayMs: 700 };
    for (let round = 0; round < 4; round += 1) {
      stalling.daemon.pause();
      await changeLeader(world);
      await world.sleep(7000);
      stalling.daemon.resume();
      await world.sleep(5000);
    }
    lagging.link.rates = rates;
  });
  expect(seen).toContain('log: peer stopped answering probes; its tasks leave the rotation');
  expect(seen).not.toContain('node marked down');
});

test.each(seeds)(
  'three of seven nodes that go silent together get 30 s (seed %i)',
  async (seed) => {
    await simulate(seed, async (world, [, ...lost]) => {
      for (const node of lost) world.losePower(node);
      await world.sleep(8000);
      await changeLeader(world);
      // The 30 s grace period starts at each node's last heartbeat, up to 5 s before the power cut.
      await world.sleep(11_900);
      expect(lost.filter((node) => isDown(world, node))).toEqual([]);
      await world.sleep(6000);
      expect(lost.filter((node) => isDown(world, node))).toEqual(lost);
      await Promise.all(lost.map((node) => world.restorePower(node)));
    });
  },
);

test.each(seeds)('managers that stall together lose no session (seed %i)', async (seed) => {
  const seen = await simulate(seed, async (world) => {
    const managers = world.nodes.slice(0, shape.managers);
    const sessions = () => world.nodes.flatMap(({ sessionIds }) => sessionIds);
    const before = sessions();
    for (const stallMs of [4000, 8000, 4000, 20_000, 8000]) {
      for (const { daemon } of managers) daemon.pause();
      await world.sleep(stallMs);
      for (const { daemon } of managers) daemon.resume();
      await world.sleep(2000);
    }
    expect(sessions()).toEqual(before);
  });
  expect(seen).not.toContain('node marked down');
});

test.each(seeds)(
  'the nodes of a frozen manager move on, and it is down after 30 s (seed %i)',
  async (seed) => {
    await simulate(seed, async (world) => {
      const { leader } = world;
      leader.daemon.pause();
      await world.sleep(24_000);
      expect(world.nodes.filter((node) => isDown(world, node))).toEqual([]);
      await world.sleep(12_000);
      expect(world.nodes.filter((node) => isDown(world, node))).toEqual([leader]);
      leader.daemon.resume();
    });
  },
);
