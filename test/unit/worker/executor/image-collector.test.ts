// Shows which images a node removes from a full disk, over a fake image store and manager.
import { seededRandom } from '../../../../common/pure/random.ts';
import { expect, onTestFinished, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { imageUseTest } from '../../../../common/pure/images/image-use.ts';
import { newImageList } from '../../../../proto/gen/images.ts';
import { Images } from '../../../../worker/executor/docker/images.ts';
import { ImageCollector } from '../../../../worker/images/pulled/image-collector.ts';
import { PulledImages } from '../../../../worker/images/pulled/pulled-images.ts';
import { ThresholdWatch } from '../../../../worker/disk/threshold-watch.ts';
import { diskOwner, diskWith } from '../../../lib/disk-owner.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const { signal } = new AbortController();

/** Each image takes 4 % of the disk. */
class Node {
  clock = new VirtualClock();
  log = new KeptLog();
  files = new MemoryDisk({ random: seededRandom(1) });
  /** Names by id. */
  held = new Map();
  sizes = {};
  otherPercent = 0;
  containers = [];
  needed = [];
  assigned = [];
  labels = new Map();
  changes = 0;
  removalMs = 0;
  select = async ({ images }) => ({
    images: images.filter((one) => !imageUseTest(this.needed)(one)),
  });
  store = {
    directory: async () => '/images',
    list: async () => [...this.held].map(([id, names]) => ({ id, names, ...this.sizes[id] })),
    idsOfContainers: async () => this.containers,
    remove: async (reference) => {
      if (this.removalMs > 0) await this.clock.sleep(this.removalMs, signal);
      for (const [id, names] of this.held) {
        if (id !== reference && !names.includes(reference)) continue;
        this.held.set(
          id,
          names.filter((name) => name !== reference),
        );
        if (this.held.get(id).length === 0) this.held.delete(id);
      }
    },
  };

  async start() {
    const { clock, log, store } = this;
    await this.files.makeDirectory('/worker');
    this.pulled = await PulledImages.open({
      store,
      disk: this.files,
      directory: '/worker',
      clock,
      log,
    });
    this.collector = new ImageCollector({
      store,
      clock,
      log,
      pulled: this.pulled,
      engineImages: store,
      assignedImages: () => this.assigned,
      manager: () => ({ unary: async (_, request) => newImageList(await this.select(request)) }),
    });
    const read = async () => diskWith(100 - this.otherPercent - 4 * this.held.size, 100);
    const owner = diskOwner({ read, clock, log });
    owner.serve({ labels: () => this.labels, reclaimers: [this.collector] });
    this.watch = new ThresholdWatch({
      owner,
      clock,
      log,
      directories: async () => ['/images'],
      changed: () => (this.changes += 1),
    });
    this.ending?.abort();
    this.ending = new AbortController();
    for (const part of [this.collector, this.watch])
      void part.run(this.ending.signal).catch(() => undefined);
    onTestFinished(() => this.ending.abort());
    return this;
  }

  /** Gives the image `id` a name, as a pull, a build or `docker tag` does. */
  name(id, name) {
    for (const [other, names] of this.held)
      this.held.set(
        other,
        names.filter((one) => one !== name),
      );
    this.held.set(id, [...(this.held.get(id) ?? []), name]);
    return true;
  }

  async pull(...ids) {
    for (const id of ids) await this.pullAs(id, `${id}:1`);
  }

  async pullAs(id, name) {
    await this.pulled.record(name, async () => this.name(id, name), signal);
  }

  /** Sets what other files take of the disk, lets time pass, and returns the remaining images. */
  async after(otherPercent, durationMs = 6000) {
    this.otherPercent = otherPercent;
    await this.clock.advance(durationMs);
    return [...this.held.keys()].join(' ');
  }
}

test('above the threshold the oldest images go until the lower mark, also after a restart', async () => {
  const node = await new Node().start();
  await node.pull('z', 'y', 'x', 'w');
  await node.start();
  expect(await node.after(69)).toBe('z y x w');
  expect(await node.after(70)).toBe('x w');
  expect(node.changes).toBe(0);
  expect(JSON.stringify(node.log.lines)).toMatch(/removed an unused image[^}]*z:1/);
});

test('images that a service, a container or an assigned task needs stay', async () => {
  const node = await new Node().start();
  await node.pull('service', 'container', 'task', 'unused');
  Object.assign(node, {
    needed: ['docker.io/library/service:1'],
    containers: ['container'],
    assigned: ['task:1'],
  });
  expect(await node.after(90)).toBe('service container task');
});

test("the user's images stay", async () => {
  const node = await new Node().start();
  node.name('before', 'before@sha256:1');
  await node.pull('before', 'tagged', 'again');
  node.name('tagged', 'mine:1');
  node.name('old', 'moved:1');
  await node.pull('moved');
  await node.pulled.record('built:1', async () => !node.name('built', 'built:1'), signal);
  node.held.delete('again');
  await node.after(0);
  node.name('again', 'again:1');
  expect(await node.after(90)).toBe('before tagged old moved built again');
});

test('an image that the user builds under the same name during a collection stays', async () => {
  const node = await new Node().start();
  await node.pull('x', 'y');
  node.removalMs = 3000;
  await node.after(90);
  node.name('built', 'y:1');
  expect(await node.after(90, 10_000)).toContain('built');
});

test('an image goes after its tag has moved on, and so does one that Shoal pulled under two names', async () => {
  const node = await new Node().start();
  await node.pullAs('old', 'app:1');
  await node.pullAs('new', 'app:1');
  await node.pullAs('new', 'other:1');
  expect(await node.after(90)).toBe('');
});

test.each(['unavailable', 'notImplemented', 'late'])(
  'nothing goes while the manager is %s',
  async (code) => {
    const node = await new Node().start();
    const { select } = node;
    await node.pull('x');
    node.select = async (request) => {
      if (code !== 'late') throw new ShoalError(code, 'no');
      await node.clock.sleep(5001, signal);
      return request;
    };
    expect(await node.after(90, 200_000)).toBe('x');
    expect(node.watch.isNearlyFull).toBe(true);
    node.select = select;
    expect(await node.after(90, 70_000)).toBe('');
  },
);

test("a pushed image goes if the manager names it and it has no tag of the user's", async () => {
  const node = await new Node().start();
  for (const id of ['a', 'b', 'c']) node.name(`engine-${id}`, `shoal-pushed:${id}`);
  node.name('engine-b', 'mine:1');
  expect(await node.after(90), 'under an older manager').toBe('engine-a engine-b engine-c');
  node.select = async ({ pushed }) => ({ pushed: pushed.filter(({ id }) => id !== 'sha256:c') });
  expect(await node.after(90, 70_000)).toBe('engine-b engine-c');
});

test('a shared base counts once, and only if all its images can go', async () => {
  const node = await new Node().start();
  await node.pull('x', 'y');
  node.sizes = { x: { bytes: 101, sharedBytes: 100 }, y: { bytes: 102, sharedBytes: 100 } };
  const measure = () => node.collector.measure({ holds: async () => true }, signal);
  expect((await measure()).bytes).toBe(103);
  node.needed = ['y:1'];
  expect((await measure()).bytes).toBe(1);
});

test('a slow collection asks the manager again', async () => {
  const node = await new Node().start();
  await node.pull('x', 'y', 'z');
  node.removalMs = 6000;
  await node.after(90);
  node.needed = ['y:1'];
  expect(await node.after(90, 30_000)).toBe('y');
});

test('a task that starts during the removal of its image waits, and pulls it again', async () => {
  const node = await new Node().start();
  await node.pull('x');
  node.removalMs = 3000;
  await node.after(90);
  const engine = {
    inspectImage: async () => {
      if (!node.held.has('x')) throw new ShoalError('notFound', 'No such image');
      return { RepoDigests: [] };
    },
    async *pullImage(name) {
      yield { status: String(node.name('x', name)), id: '', current: 0, total: 0 };
    },
  };
  const images = new Images({
    engine,
    clock: node.clock,
    log: node.log,
    pulledImages: node.pulled,
  });
  node.assigned = ['x:1'];
  const ensured = images.ensure(
    { image: 'x:1', registryAuth: '', refresh: false },
    () => undefined,
    signal,
  );
  expect(await node.after(90, 100_000)).toBe('x');
  await ensured;
  node.assigned = [];
  expect(await node.after(90, 100_000)).toBe('');
});

test('a node is nearly full from the threshold down to the lower mark', async () => {
  const node = await new Node().start();
  const seen = [];
  for (const percent of [84, 86, 84, 86, 81, 79, 84]) {
    await node.after(percent);
    seen.push(node.watch.warnings.length);
  }
  expect([seen.join(''), node.changes]).toEqual(['0111100', 2]);
});

test.each([
  ['off', 'x', false],
  ['eighty', 'x', false],
  ['95', 'x', false],
  [' 50%\r', '', true],
])('with the threshold %j', async (value, left, isFull) => {
  const node = await new Node().start();
  node.labels = new Map([['shoal.disk.threshold', value]]);
  await node.pull('x');
  expect([await node.after(90), node.watch.isNearlyFull]).toEqual([left, isFull]);
});

test.each([
  ['docker.io/library/app:1', true],
  ['other:2@sha256:d1', true],
  ['mirror/app@sha256:abcd', true],
  ['abc', true],
  ['app', false],
  ['app:1@sha256:d2', false],
])('the reference %s needs an image: %s', (reference, expected) => {
  expect(imageUseTest([reference])({ id: 'sha256:abcd', names: ['app:1', 'app@sha256:d1'] })).toBe(
    expected,
  );
});
