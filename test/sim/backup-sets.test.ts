// A client writes each number to the uploads, then to the database's log, and then to its data. A set must be a prefix of that order.
import { expect, test } from 'vitest';

import { ShoalError } from '../../common/pure/errors.ts';
import { inScene } from './pairs/calm-world.ts';
import type { Scene } from './pairs/scene.ts';

const order = ['blog_uploads', 'blog_wal', 'blog_data'];

class Blog {
  readonly scene: Scene;
  isWriting = true;

  constructor(scene: Scene) {
    this.scene = scene;
  }

  static async open(scene: Scene, uploadsOn: number): Promise<Blog> {
    const { world } = scene;
    await world.sleep(3000);
    await scene.must(scene.shoal('volume repository set rest:http://backups.invalid/'));
    const blog = new Blog(scene);
    await scene.must(blog.deploy(uploadsOn, 1));
    world.spawn('client', () => blog.#write());
    await world.sleep(20_000);
    return blog;
  }

  deploy(uploadsOn: number, version: number, flags = '') {
    const service = (volumes: string[], node: number) => ({
      image: 'sidecar:1',
      restart: 'always',
      environment: { VERSION: version },
      volumes,
      'x-shoal': { backup: { schedule: '0 0 * * *' } },
      deploy: { placement: { constraints: [`node.hostname==n${node}`] } },
    });
    const services = {
      base: service(['data:/data', 'wal:/wal'], 1),
      site: service(['uploads:/uploads'], uploadsOn),
    };
    const project = { name: 'blog', services, volumes: { data: {}, wal: {}, uploads: {} } };
    return this.scene.shoal(`deploy blog ${flags}`, JSON.stringify(project));
  }

  writerOf(volume: string) {
    for (const node of this.scene.world.nodes)
      for (const container of node.engine.containers())
        if (
          container.status === 'running' &&
          container.body.HostConfig.Mounts.some(({ Source }) => Source === volume)
        )
          return { node, container };
    return undefined;
  }

  /** How many numbers the newest snapshots hold, in the order of the writes. */
  stored(): number[] {
    return order.map((volume) => {
      const [, all = []] =
        [...this.scene.world.backupStorage].find(([location]) => location.includes(volume)) ?? [];
      return all.findLast(({ tags }) => tags.includes('shoal'))?.writes.length;
    });
  }

  async #write(): Promise<void> {
    const { world } = this.scene;
    for (let number = 1; this.isWriting; number += 1)
      for (const volume of order) {
        do await world.sleep(20);
        while (this.isWriting && (this.writerOf(volume)?.container.isPaused ?? true));
        if (this.isWriting) this.writerOf(volume).node.volumes.append(volume, number);
      }
  }
}

function expectOneMoment([uploads, wal, data]: number[]): void {
  expect(data).toBeGreaterThan(0);
  expect([
    [0, 0],
    [1, 0],
    [1, 1],
  ]).toContainEqual([uploads - data, wal - data]);
}

/** Runs the script, and ends the client's writes. */
function withBlog(uploadsOn: number, script: (blog: Blog, scene: Scene) => Promise<void>) {
  return inScene(async (scene) => {
    const blog = await Blog.open(scene, uploadsOn);
    await script(blog, scene).finally(() => (blog.isWriting = false));
  });
}

test.each([1, 2])('a stack with its uploads on n%i is backed up at one moment', (uploadsOn) =>
  withBlog(uploadsOn, async (blog, scene) => {
    // The first pass of one volume takes long.
    scene.points.arm('live copy');
    const backup = scene.shoal('volume backup blog_data');
    await scene.world.sleep(5000);
    scene.points.release();
    expect(await backup).toMatchObject({ code: 0, text: expect.stringContaining('blog_uploads') });
    await scene.world.sleep(10_000);
    expectOneMoment(blog.stored());
  }),
);

test.each([1, 2])('the database goes on while n%i uploads a volume in its pause', (uploadsOn) =>
  withBlog(uploadsOn, async (blog, scene) => {
    scene.points.arrived = (point) => {
      if (point === 'copy blog_uploads') throw new ShoalError('diskFull', 'no room for a copy');
    };
    scene.points.arm('last upload');
    expect(await scene.shoal('volume backup blog_data')).toMatchObject({ code: 0 });
    const paused = order.map((volume) => blog.writerOf(volume).container.isPaused);
    expect(paused).toEqual([true, false, false]);
    scene.points.release();
    await scene.world.sleep(10_000);
    expectOneMoment(blog.stored());
  }),
);

test("a service's volumes come back together, and so does an undo", () =>
  withBlog(2, async (blog, scene) => {
    await scene.must(scene.shoal('volume backup blog_data'));
    await scene.world.sleep(10_000);
    blog.isWriting = false;
    const nodes = order.map((volume) => blog.writerOf(volume).node);
    const counts = () => order.map((volume, at) => nodes[at].volumes.writesOf(volume).length);
    const before = counts();
    await scene.must(scene.shoal('volume restore blog_wal'));
    expect(counts()).toEqual([before[0], ...blog.stored().slice(1)]);
    await scene.world.sleep(5000);
    await scene.must(scene.shoal('volume restore blog_data --undo'));
    expect(counts()).toEqual(before);
    await scene.world.sleep(5000);
    await scene.must(scene.shoal('volume restore blog_data --alone'));
    expect(counts()).toEqual([before[0], before[1], blog.stored()[2]]);
  }));

test('a volume that waits for its set gives way to a checkpoint, and both succeed', () =>
  withBlog(2, async (blog, scene) => {
    scene.points.arm('copy blog_uploads');
    const backup = scene.shoal('volume backup blog_data');
    await scene.world.sleep(5000);
    const deploy = blog.deploy(2, 2, '--checkpoint');
    await scene.world.sleep(5000);
    scene.points.release();
    expect(await Promise.all([deploy, backup])).toMatchObject([{ code: 0 }, { code: 0 }]);
  }));
