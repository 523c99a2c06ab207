import { describe, expect, onTestFinished, test } from 'vitest';
import type { CopyLink, SendPass, VolumeCopier } from '../../../../proto/ports/volume-copier.ts';
import type { HostVolume, StoredRecord } from '../../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { MoveChannel, MoveHandler } from '../../../../proto/streams/move-channel.ts';
import { failOperation } from '../../../../manager/volumes/rules/changes.ts';
import {
  encodeMoveEndRequest,
  encodeMovePass,
  newMoveEndRequest,
  newMovePass,
} from '../../../../proto/gen/moves.ts';
import { CopyState } from '../../../../proto/gen/objects.ts';
import { moveConversion } from '../../../../worker/volumes/moves/conversion.ts';
import { drive } from '../../../lib/drive.ts';
import { FakeEngine } from '../../../lib/fakes/engine/fake-engine.ts';
import { MemoryVolumeHost } from '../../../lib/fakes/memory-volume-host.ts';
import { lineage, MoveRig } from '../../../lib/worker/move-rig.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const { signal } = new AbortController();

type Step = 'checks' | 'live pass' | 'stop' | 'last pass' | 'commit';

/** Two nodes whose copier sends a whole copy as one line. `data` has its home on `a`. */
class World {
  readonly clock = new VirtualClock();
  readonly rig = new MoveRig(this.clock, (nodeId) => {
    const engine = new FakeEngine({ clock: this.clock, random: seededRandom(1), hostname: nodeId });
    const host = new MemoryVolumeHost(engine, this.clock);
    return [host, this.#copier(host)];
  });
  readonly a = this.rig.a.host;
  readonly b = this.rig.b.host;
  /** The passes that the source has begun, with the destination's record at the first byte. */
  readonly passes: (SendPass & { atMs: number })[] = [];
  readonly recordsAtFirstByte: (StoredRecord | undefined)[] = [];
  /** How long the next passes take. */
  passMs: number[] = [];
  readonly #hooks = new Map<Step, () => void>();

  constructor({ isCreated = true, established = true, hadData = false } = {}) {
    if (isCreated) this.a.write('data', 'file', 'first');
    if (isCreated) this.a.setRecord('data', record(CopyState.copyLive, 1));
    this.rig.addHome('data', established, hadData);
    onTestFinished(() => drive(this.clock, this.rig[Symbol.asyncDispose]()));
  }

  /** Calls `action` once, when the move reaches `step`. */
  at(step: Step, action: () => void): void {
    if (step === 'commit') this.rig.beforeStop(() => undefined);
    if (step === 'stop' || step === 'commit') this.rig.beforeStop(action);
    else this.#hooks.set(step, action);
  }

  async move(toNodeId = 'b', overwrite = false): Promise<World['rig']['outcome']> {
    this.rig.begin(toNodeId, overwrite);
    return await this.ended();
  }

  async ended(): Promise<World['rig']['outcome']> {
    await this.clock.advanceUntil(() => !this.rig.isMoving, 200_000);
    await drive(this.clock, this.rig.nodesIdle());
    return this.rig.outcome;
  }

  /** Stops a node's daemon, and starts it again after `downMs`. */
  restart(nodeId: 'a' | 'b', downMs: number): void {
    const node = this.rig[nodeId];
    node.daemon.abort();
    this.clock.schedule(downMs, () => (node.daemon = new AbortController()));
  }

  #reach(step: Step): void {
    const action = this.#hooks.get(step);
    this.#hooks.delete(step);
    action?.();
  }

  #copier(host: MemoryVolumeHost): VolumeCopier {
    const send = async (name: string, pass: SendPass, link: CopyLink, inner: AbortSignal) => {
      this.passes.push({ ...pass, atMs: this.clock.wallMs() });
      const text = JSON.stringify([...(host.files(name) ?? [])]);
      await link.write(Uint8Array.of(32));
      await this.clock.sleep(this.passMs.shift() ?? 10, inner);
      this.#reach(pass.isLive ? 'live pass' : 'last pass');
      await link.write(new TextEncoder().encode(text));
    };
    const receive = async ({ name }: HostVolume, _: unknown, link: CopyLink): Promise<void> => {
      let text = '';
      this.recordsAtFirstByte.push(host.record(name));
      host.write(name, 'temporary', '');
      for (let bytes = await link.read(); bytes !== undefined; bytes = await link.read())
        text += new TextDecoder().decode(bytes);
      host.replace(name, new Map(JSON.parse(text) as [string, string][]));
    };
    return {
      check: async () => this.#reach('checks'),
      sender: ({ name }) => ({ send: (...rest) => send(name, ...rest) }),
      receive,
    };
  }
}

function record(state: CopyState, generation: number, own = lineage): StoredRecord {
  return { lineage: own, generation, state, sealedFingerprint: '' };
}

const moved = { home: 'b', generation: 2, error: '' };
const steps: readonly Step[] = ['checks', 'live pass', 'stop', 'last pass', 'commit'];

describe('a move', () => {
  test('copies the writes up to the stop, marks the destination first, and seals the source', async () => {
    const world = new World();
    world.a.write('logs', 'file', 'tied');
    world.rig.addHome('logs');
    world.at('stop', () => world.a.write('data', 'file', 'last'));

    expect(await world.move()).toEqual(moved);

    expect(world.rig.volumes.map(({ home }) => home.nodeId)).toEqual(['b', 'b']);
    expect(world.b.files('data')).toEqual(new Map([['file', 'last']]));
    expect(world.b.files('logs')).toEqual(new Map([['file', 'tied']]));
    expect(world.recordsAtFirstByte[0]).toEqual(record(CopyState.copyIncoming, 1));
    expect(world.a.record('data')).toMatchObject({ state: CopyState.copySealed, generation: 1 });
  });

  test.each([
    { passMs: [9000, 3000, 1000], live: 3 },
    { passMs: [9000, 9500], live: 2 },
    { passMs: [10], live: 1 },
  ])('makes $live live passes if they take $passMs ms', async ({ passMs, live }) => {
    const world = new World();
    world.passMs = [...passMs];
    await world.move();
    expect(world.passes.map(({ isLive }) => isLive)).toEqual([...passMs.map(() => true), false]);
    expect(world.passes).toHaveLength(live + 1);
    for (const [index, { changedSinceMs }] of world.passes.slice(1).entries())
      expect((world.passes[index]?.atMs ?? 0) - (changedSinceMs ?? NaN)).toBeOneOf([1, 2]);
  });

  test.each([
    { others: 'no other task runs', nodeIds: [], live: 1 },
    { others: 'another task runs', nodeIds: ['a'], live: 3 },
  ])('makes $live live passes if a task waits and $others', async ({ nodeIds, live }) => {
    const world = new World();
    world.rig.addTasks('data', ['', ...nodeIds]);
    world.passMs = [9000, 3000, 1000];
    world.rig.begin('b');
    await world.clock.advance(20_000);
    expect(world.passes.filter(({ isLive }) => isLive)).toHaveLength(live);
    expect(world.rig.volumes[0]?.operation?.stoppedAtMs).toBeGreaterThan(0);
  });

  test('compares the files that changed after the clock was set back', async () => {
    const world = new World();
    world.at('live pass', () => world.clock.shiftWall(-60_000));
    await world.move();
    expect(world.passes[1]?.changedSinceMs).toBeLessThan((world.passes[0]?.atMs ?? 0) - 60_000);
  });

  test('waits for a container that is not a task, and says so', async () => {
    const world = new World();
    const user = { containerId: 'c', containerName: 'compose-db', mounts: ['data'], labels: {} };
    let isRunning = true;
    world.a.users = async () => [{ ...user, isRunning, isCreated: false }];
    world.rig.begin('b');
    await world.clock.advance(300_000);
    expect(world.rig.a.copies.activityOf('data')?.text).toContain(
      'waiting for container compose-db',
    );
    expect(world.passes).toEqual([]);

    isRunning = false;
    expect(await world.ended()).toEqual(moved);
  });

  test('fails if a container runs on the source after the last pass', async () => {
    const world = new World();
    const user = { containerId: 'c', containerName: 'late', mounts: ['data'], labels: {} };
    world.at('last pass', () => {
      world.a.users = async () => [{ ...user, isRunning: true, isCreated: false }];
    });
    const error = 'node a: container late uses volume data';
    expect(await world.move()).toEqual({ home: 'a', generation: 2, error });
  });
});

test('a home that only an old backup of the cluster names does not send its stale copy', async () => {
  const world = new World();
  world.a.setRecord('data', record(CopyState.copySealed, 1));
  const error = expect.stringContaining('was given up by a move');
  expect(await world.move()).toEqual({ home: 'a', generation: 1, error });
  expect(world.b.names()).toEqual([]);
});

describe('a home without the volume', () => {
  test('moves without a copy if it never had one', async () => {
    const world = new World({ isCreated: false, established: false });
    expect(await world.move()).toEqual(moved);
    expect(world.b.names()).toEqual([]);
  });

  test('is copied if a task creates the volume before it stops', async () => {
    const world = new World({ isCreated: false, established: false });
    world.at('stop', () => world.a.write('data', 'file', 'late'));
    expect(await world.move()).toEqual(moved);
    expect(world.b.files('data')?.get('file')).toBe('late');
  });

  test('does not overwrite a stale copy with a volume that was created again', async () => {
    const world = new World({ isCreated: false, hadData: true });
    world.a.replace('data', new Map());
    world.b.write('data', 'file', 'old');
    expect((await world.move('b', true)).error).toContain('has vanished');
    expect(world.b.files('data')?.get('file')).toBe('old');
  });

  test('fails if it had one', async () => {
    const world = new World({ isCreated: false });
    expect((await world.move()).error).toBe('volume data is missing on its home, node a');
  });
});

describe('the destination', () => {
  test.each<[string, StoredRecord | undefined, string]>([
    ['no record', undefined, 'it has another volume named data'],
    ['another lineage', record(CopyState.copyIncoming, 1, 'other'), 'another volume named data'],
    ['a former home', record(CopyState.copyLive, 1), 'has diverged'],
    ['a write after its seal', record(CopyState.copySealed, 1), 'has diverged'],
  ])('keeps a copy with %s unless the move may overwrite', async (_, found, error) => {
    const world = new World();
    world.b.write('data', 'file', 'precious');
    world.b.setRecord('data', found);

    expect(await world.move()).toMatchObject({ home: 'a', error: expect.stringContaining(error) });
    expect([world.b.files('data')?.get('file'), world.b.record('data')]).toEqual([
      'precious',
      found,
    ]);

    expect(await world.move('b', true)).toEqual(moved);
    expect(world.b.files('data')).toEqual(world.a.files('data'));
  });

  test('replaces a former home that has only the shipped files', async () => {
    const world = new World();
    world.b.write('data', 'file', 'shipped');
    world.b.setRecord('data', record(CopyState.copyLive, 1));
    world.b.contents = async () => ({ isReplaceable: true });
    expect(await world.move()).toEqual(moved);
  });

  test('keeps a copy that is written to between the checks and the first pass', async () => {
    const world = new World();
    await world.clock.settle();
    const release = world.rig.proposer.holdBarriers();
    world.rig.begin('b');
    await world.clock.advance(1000);
    world.b.write('data', 'file', 'precious');
    release();
    expect((await world.ended()).error).toContain('it has another volume named data');
    expect(world.b.files('data')?.get('file')).toBe('precious');
  });

  test('replaces an empty volume by one with the labels of the source', async () => {
    const world = new World();
    await drive(world.clock, world.b.create('data', { old: 'label' }, signal));
    expect(await world.move()).toEqual(moved);
    expect((await drive(world.clock, world.b.find('data', signal)))?.labels).toEqual({});
  });

  test('keeps its labels if it holds what a restore has replaced', async () => {
    const world = new World();
    await drive(world.clock, world.b.create('data', { old: 'label' }, signal));
    const find = world.b.find.bind(world.b);
    world.b.find = async (...args) => ({ ...(await find(...args)), replaced: [{ id: '1' }] });
    expect(await world.move()).toEqual(moved);
    expect((await drive(world.clock, find('data', signal)))?.labels).toEqual({ old: 'label' });
  });

  test.each([
    [100, false],
    [200, true],
  ])('with %i bytes of garbage frees them for the data: %s', async (bytes, fits) => {
    const world = new World();
    world.a.write('data', 'file', 'x'.repeat(1000));
    world.b.freeBytes = 900;
    const free = async () => void (world.b.freeBytes += bytes);
    const reclaimers = [{ kind: 'images', measure: async () => ({ bytes, inodes: 0 }), free }];
    world.rig.b.copies.room.serve({ labels: () => new Map(), reclaimers });
    expect([(await world.move()).home, world.b.freeBytes]).toEqual(fits ? ['b', 1100] : ['a', 900]);
  });

  test('needs an inode for each file', async () => {
    const world = new World();
    for (const file of ['a', 'b', 'c']) world.a.write('data', file, '');
    const free = { bytes: 1e9, inodes: 2 };
    world.rig.b.copies.room.read = async () => ({ device: 1, size: free, free });
    expect((await world.move()).error).toContain('too few free inodes for the move');
  });

  test('needs room for the data, less its stale copy', async () => {
    const world = new World();
    world.a.write('data', 'file', 'x'.repeat(1000));
    world.b.freeBytes = 900;
    const error = 'node b has 900B of free disk space, and the move needs 1.025KiB';
    expect(await world.move()).toEqual({ home: 'a', generation: 1, error });

    [world.a.freeBytes, world.b.freeBytes] = [100, 2000];
    await world.move();
    expect(await world.move('a')).toEqual({ home: 'a', generation: 3, error: '' });
  });

  test('needs the same user namespace mapping', async () => {
    const world = new World();
    world.b.idMapping = '165536.165536';
    expect((await world.move()).error).toContain('node b maps user ids differently');
    expect(world.b.names()).toEqual([]);
  });
});

describe('after a failure', () => {
  const faults: Record<string, (world: World) => void> = {
    'the source restarts': (world) => world.restart('a', 20_000),
    'the destination restarts': (world) => world.restart('b', 20_000),
    'the leader changes': (world) => world.rig.changeLeader(),
  };
  const cases = steps.flatMap((step) => Object.keys(faults).map((fault) => ({ step, fault })));

  test.each(cases)('the move continues when $fault at the $step', async ({ step, fault }) => {
    const world = new World();
    world.at(step, () => {
      if (step === 'live pass' || step === 'stop') world.a.write('data', 'file', 'last');
      faults[fault]?.(world);
    });
    expect(await world.move()).toEqual(moved);
    expect(world.b.files('data')).toEqual(world.a.files('data'));
    expect(world.a.record('data')?.state).toBe(CopyState.copySealed);
  });

  test('a new leader compares everything in the last pass, and makes no live pass', async () => {
    const world = new World();
    world.at('last pass', () => world.rig.changeLeader());
    await world.move();
    expect(world.passes.slice(2)).toMatchObject([{ isLive: false, comparesAll: true }]);
  });

  test.each(steps.slice(0, -1))(
    'the home stays if the destination is lost at the %s',
    async (step) => {
      const world = new World();
      world.at(step, () => world.rig.b.daemon.abort());
      const generation = step === 'stop' || step === 'last pass' ? 2 : 1;
      expect(await world.move()).toEqual({
        home: 'a',
        generation,
        error: 'node b: the node has no session',
      });
      expect(world.clock.nowMs()).toBeLessThan(65_000);
      expect(world.a.files('data')?.get('file')).toBe('first');
    },
  );

  test('repeated outages do not keep the tasks stopped', async () => {
    const world = new World();
    world.at('last pass', () => {
      world.at('last pass', () => world.restart('b', 30_000));
      return world.restart('b', 30_000);
    });
    expect(await world.move()).toMatchObject({ home: 'a' });
  });

  test('a node that answers with errors keeps the tasks stopped for 40 s', async () => {
    const world = new World();
    const fail = () => {
      world.at('checks', fail);
      throw new ShoalError('unavailable', 'the connection to the engine broke');
    };
    world.at('last pass', fail);
    expect(await world.move()).toMatchObject({ home: 'a' });
    expect(world.clock.nowMs()).toBeLessThan(45_000);
  });

  test('each outage has its own time limit', async () => {
    const world = new World();
    world.at('live pass', () => world.restart('a', 50_000));
    world.at('last pass', () => world.restart('b', 35_000));
    expect(await world.move()).toEqual(moved);
  });

  test('a restore that was interrupted on the source is settled first', async () => {
    const world = new World();
    world.rig.a.repair.isNeeded = async () => true;
    world.rig.a.repair.run = async () => world.a.write('data', 'file', 'settled');
    await world.move();
    expect(world.b.files('data')?.get('file')).toBe('settled');
  });

  test('an error of the copy is not retried', async () => {
    const world = new World();
    world.at('live pass', () => {
      throw new ShoalError('storageFailed', 'input/output error');
    });
    expect(await world.move()).toEqual({
      home: 'a',
      generation: 1,
      error: 'node a: input/output error',
    });
    expect(world.passes).toHaveLength(1);
  });

  test('a cancelled move releases both copies, and the next one builds on its partial copy', async () => {
    const world = new World();
    world.passMs = [10, 100_000];
    world.rig.begin('b');
    await world.clock.advance(5000);
    const ops = world.rig.volumes.flatMap((row) =>
      failOperation(row, { code: 'cancelled', error: 'cancelled' }, 2),
    );
    world.rig.proposer.fixture.change({ ops });
    expect(await world.ended()).toEqual({ home: 'a', generation: 2, error: 'cancelled' });
    expect(world.rig.a.copies.activityOf('data')).toBeUndefined();

    expect(await world.move()).toEqual({ ...moved, generation: 3 });
  });
});

describe('a late request of a deposed leader', () => {
  const request = encodeMoveEndRequest(
    newMoveEndRequest({ name: 'data', lineage, generation: 1, overwrite: true }),
  );

  /** The volume `pair` stands for the file system that a conversion fills. */
  function withConversion(): World {
    const world = new World();
    const { copies, copier, handlers } = world.rig.a;
    const target = async () => ({
      volume: await world.a.create('pair', {}, signal),
      freeBytes: 2 ** 30,
    });
    handlers.push(
      moveConversion({ nodeId: 'a', copies, copier, clock: world.clock, pairs: { target } }),
    );
    return world;
  }

  test.each(Object.values(MoveHandler))(
    'changes nothing on a newer home as %s',
    async (handler) => {
      const world = withConversion();
      const open = async (): Promise<MoveChannel> =>
        new MoveChannel(await world.rig.openStream({ nodeId: 'a', handler, request }, signal));
      const early = await drive(world.clock, open());
      await drive(world.clock, early.nextMessage());
      world.a.setRecord('data', record(CopyState.copyLive, 2));

      await early.sendMessage(encodeMovePass(newMovePass({ number: 1, last: true })));

      await expect(drive(world.clock, early.nextMessage())).rejects.toThrow('newer than the move');
      const late = open().then((channel) => channel.nextMessage());
      await expect(drive(world.clock, late)).rejects.toThrow('newer than the move');
      expect(world.a.record('data')).toEqual(record(CopyState.copyLive, 2));
      expect(world.a.files('data')).toEqual(new Map([['file', 'first']]));
    },
  );

  test('cannot come from a worker', () => {
    expect(withConversion().rig.a.handlers.map(({ roles }) => roles)).toEqual([
      ['manager'],
      ['manager'],
      ['manager'],
    ]);
  });
});
