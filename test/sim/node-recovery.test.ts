/** Simulates a node that comes back: the order of its starts, and what the managers list meanwhile. */
import { expect, test } from 'vitest';

import { groupProblems } from '../../proto/http/problem-groups.ts';
import { HttpClient } from './clients/http-client.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';
import { composeImages } from './compose/images.ts';

const warmsUp = { health: { afterMs: 8000, status: 'healthy' } } as const;
const healthy = { db: { condition: 'service_healthy' } };

/** A manager, and a worker that runs every service. */
class Rig {
  readonly world: World;
  readonly node;
  database: object = warmsUp;
  /** The first start of each service since the last outage, in seconds after the first of them. */
  starts: Record<string, number> = {};

  constructor(world: World) {
    this.world = world;
    this.node = world.nodes[1];
    const { engine } = this.node;
    const imageOf = (name: string) => composeImages.find(({ reference }) => reference === name);
    engine.addImage({
      ...imageOf('sidecar:1'),
      hasHealthcheck: true,
      program: () => this.database,
    });
    engine.addImage({ ...imageOf('migrate:1'), program: { exitAfterMs: 1000, exitCode: 0 } });
    // Only `database` decides on health here, not the programs of a walk.
    engine.setHealth = () => undefined;
    let firstMs = 0;
    engine.observe(({ kind, container }) => {
      if (kind !== 'started') return;
      if (Object.keys(this.starts).length === 0) firstMs = world.clock.nowMs();
      this.starts[container.name.split(/[_.]/)[1]] ??= (world.clock.nowMs() - firstMs) / 1000;
    });
  }

  async deploy(given: Record<string, object>): Promise<void> {
    const deploy = { placement: { constraints: ['node.role==worker'] } };
    const services = Object.fromEntries(
      Object.entries(given).map(([name, one]) => [name, { image: 'site:1', deploy, ...one }]),
    );
    const file = JSON.stringify({ services, volumes: { data: {} } });
    const api = new SimApi(this.world);
    const outcome = await runShoal(this.world, api, ['deploy', 'shop'], { file });
    expect(outcome).toMatchObject({ code: 0 });
    await this.world.sleep(35_000);
  }

  async restartEngine(): Promise<void> {
    this.starts = {};
    this.node.engine.stop();
    await this.world.sleep(3000);
    this.node.engine.start();
  }

  async reboot(offMs: number): Promise<void> {
    this.starts = {};
    this.world.losePower(this.node);
    await this.world.sleep(offMs);
    await this.world.restorePower(this.node);
  }

  /** The successive lists of causes during that time, apart from the outage itself. */
  async causes(seconds: number): Promise<string[]> {
    const lists: string[] = [];
    for (let second = 0; second < seconds; second += 1) {
      await this.world.sleep(1000);
      const { json } = await new HttpClient(this.world, 'user').ask('GET', '/shoal/problems');
      const list = groupProblems(json)
        .map(({ cause: { Kind, Subject } }) => (Subject.Type === 'node' ? Kind : Subject.Name))
        .join();
      if (list !== (lists.at(-1) ?? '') && list !== 'node-down') lists.push(list);
    }
    return lists;
  }
}

async function simulate(script: (rig: Rig) => Promise<void>): Promise<void> {
  const shape = { managers: 1, workers: 1, composeSteps: 1, engineCallMs: 200, autolock: 0 };
  const { violation } = await runSeed({
    seed: 1,
    options: { ...calmOptions(1), ...shape, historyLimit: 5 },
    script: async (world) => {
      await world.sleep(10_000);
      await script(new Rig(world));
    },
  });
  expect(violation).toBeUndefined();
}

test('a node starts dependencies first, and its recovery is one cause', async () => {
  await simulate(async (rig) => {
    const db = { image: 'sidecar:1', volumes: ['data:/data'] };
    const migrate = { image: 'migrate:1', depends_on: healthy };
    await rig.deploy({ api: {}, app: {}, cron: {}, db });
    await rig.restartEngine();
    expect(await rig.causes(20)).toEqual(['node-recovering', '']);
    expect(Object.keys(rig.starts)[0]).toBe('db');
    expect(rig.starts.app).toBeLessThan(8);

    rig.starts = {};
    const app = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };
    await rig.deploy({ api: { depends_on: ['app'] }, app, cron: {}, db, migrate });
    expect(Object.keys(rig.starts)).toEqual(['migrate']);
    for (const outage of [() => rig.restartEngine(), () => rig.reboot(200_000)]) {
      await outage();
      expect(await rig.causes(25)).toEqual(['node-recovering', '']);
      expect(Object.keys(rig.starts)).toEqual(['db', 'cron', 'app', 'api']);
      expect(rig.starts.app).toBeGreaterThan(8);
    }
  });
});

test('the order holds without a manager, and a dependency that fails or hangs stands alone', async () => {
  await simulate(async (rig) => {
    const { world } = rig;
    await rig.deploy({ app: {}, db: { image: 'sidecar:1' } });
    await rig.deploy({ app: { depends_on: healthy }, db: { image: 'sidecar:1' } });
    for (const node of world.nodes) world.kill(node);
    await rig.restartEngine();
    world.ensureUp(rig.node);
    await world.sleep(25_000);
    expect(rig.starts.app).toBeGreaterThan(8);
    world.ensureUp(world.nodes[0]);
    await world.sleep(35_000);

    rig.database = {};
    await rig.restartEngine();
    expect(await rig.causes(135)).toEqual(['node-recovering', 'shop_db']);
    expect(Math.floor(rig.starts.app / 10)).toBe(6);

    rig.database = { exitAfterMs: 1000, exitCode: 1 };
    await rig.restartEngine();
    expect((await rig.causes(15)).at(-1)).toBe('shop_db');
    expect(rig.starts.app).toBeLessThan(5);
    rig.database = warmsUp;
  });
});

test('tasks that were given up are made again in order', async () => {
  await simulate(async (rig) => {
    for (const name of ['app', 'cron', 'db']) {
      const Mounts = name === 'db' ? [{ Type: 'volume', Source: 'data', Target: '/data' }] : [];
      await new HttpClient(rig.world, 'user').ask('POST', '/services/create', {
        Name: `shop_${name}`,
        Labels: { 'com.docker.stack.namespace': 'shop' },
        TaskTemplate: {
          ContainerSpec: { Image: 'sidecar:1', Mounts },
          Placement: { Constraints: ['node.role==worker'] },
        },
      });
    }
    await rig.world.sleep(45_000);
    await rig.reboot(200_000);
    expect(await rig.causes(30)).toEqual(['node-recovering', '']);
    expect(Object.keys(rig.starts)[0]).toBe('db');
  });
});
