// Shows which manager an agent picks: the local one while it serves, otherwise the first known
// manager to respond. The time to try all managers does not depend on their number.
import { beforeEach, describe, expect, test } from 'vitest';

import type { DialedChannel, RpcChannel } from '../../../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../../../common/pure/errors.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { awaitSignal } from '../../../../common/run/await-signal.ts';
import { ManagerSelector } from '../../../../node/roles/manager-selector.ts';
import { IdentityFile } from '../../../../node/identity/identity.ts';
import type { Identity } from '../../../../node/roles/identity.ts';
import { PersistedIdentity } from '../../../../node/identity/persisted-identity.ts';
import { newReadyResponse } from '../../../../proto/gen/dispatcher.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const never = new AbortController().signal;

let own: RpcChannel;
let clock: VirtualClock;
let identity: PersistedIdentity;
let isServing: boolean;
let dialed: string[];
let closed: string[];
/** The managers that refuse or stay silent. All other managers accept the node. */
let answers: Map<string, 'refuses' | 'is silent' | 'is slow'>;
/** The cluster incarnation that each manager serves; 2 for managers that are not listed. */
let incarnations: Map<string, number>;

beforeEach(() => {
  clock = new VirtualClock();
  own = channelTo('own');
  isServing = false;
  dialed = [];
  closed = [];
  answers = new Map();
  incarnations = new Map();
});

/** Creates the manager selector of node `m1`, which knows the managers `names`. */
function ways(...names: readonly string[]): ManagerSelector {
  return waysBeside([], names);
}

/**
 * Creates the manager selector of node `m1`. @param managersAt manager addresses from the daemon's
 * options.
 */
function waysBeside(managersAt: readonly string[], names: readonly string[]): ManagerSelector {
  const self = { nodeId: asId<'node'>('m1'), incarnation: 2, managers: managersNamed(names) };
  const disk = new MemoryDisk({ random: seededRandom(1) });
  identity = new PersistedIdentity(
    new IdentityFile(disk, '/n'),
    self as unknown as Identity,
    false,
  );
  return new ManagerSelector({
    identity,
    managersAt,
    dialer: {
      dial: ({ address }) => {
        dialed.push(address);
        return channelTo(address);
      },
    },
    clock,
    random: seededRandom(3),
    ownManager: () => (isServing ? { channel: () => own } : undefined),
  });
}

function managersNamed(names: readonly string[]): Identity['managers'] {
  return names.map((name, index) => ({
    nodeId: asId<'node'>(name),
    address: `${name}:2377`,
    raftId: index + 1,
  }));
}

function channelTo(address: string): DialedChannel {
  return {
    unary: async (_method: unknown, _request: unknown, { signal }: { signal: AbortSignal }) => {
      const answer = answers.get(address);
      if (answer === 'is silent') await clock.sleep(limits.rpcConnectMs, signal);
      if (answer === 'is slow') await clock.sleep(10_000, signal);
      else if (answer !== undefined) throw new ShoalError('unavailable', `${address} ${answer}`);
      const clusterIncarnation = incarnations.get(address) ?? 2;
      return await awaitSignal(Promise.resolve(newReadyResponse({ clusterIncarnation })), signal);
    },
    [Symbol.asyncDispose]: () => {
      closed.push(address);
      return Promise.resolve();
    },
  } as unknown as DialedChannel;
}

/** Returns the error code with which a connection attempt fails. */
async function codeOf(connecting: Promise<RpcChannel>): Promise<string> {
  const error: unknown = await connecting.then(
    () => 'connected',
    (reason: unknown) => reason,
  );
  return isShoalError(error) ? error.code : String(error);
}

describe('a worker', () => {
  test('asks all managers at once after each other while they refuse, and says why one did', async () => {
    await using to = waysBeside(['10.0.0.9:2377'], ['m2', 'm3', 'm4']);
    const all = ['10.0.0.9:2377', 'm2:2377', 'm3:2377', 'm4:2377'];
    for (const address of all) answers.set(address, 'refuses');
    await expect(to.connect(never)).rejects.toThrow('refuses');
    expect(dialed.toSorted()).toEqual(all);
    expect(closed.toSorted()).toEqual(all);
    expect(clock.nowMs()).toBe(0);
  });

  test.each([2, 3, 7, 20])(
    'finds the one of %i managers that is left within the time of two dials',
    async (count) => {
      const names = Array.from({ length: count }, (_, index) => `m${index + 2}`);
      for (const left of names) {
        answers = new Map(names.map((name) => [`${name}:2377`, 'is silent']));
        answers.delete(`${left}:2377`);
        dialed = [];
        closed = [];
        await using to = ways(...names);
        const connecting = to.connect(never);
        await clock.advance(limits.rpcConnectMs);
        await connecting;
        expect(dialed.at(-1)).toBe(`${left}:2377`);
        expect(closed.toSorted()).toEqual(dialed.slice(0, -1).toSorted());
      }
    },
  );

  test('gives up within the time of two dials where all are silent', async () => {
    await using to = ways('m2', 'm3', 'm4');
    for (const name of ['m2', 'm3', 'm4']) answers.set(`${name}:2377`, 'is silent');
    const connecting = codeOf(to.connect(never));
    await clock.advance(2 * limits.rpcConnectMs);
    expect(await connecting).toBe('unavailable');
  });

  test('turns to another manager than last, and lets go of that one', async () => {
    await using to = ways('m2', 'm3', 'm4');
    for (let session = 0; session < 10; session += 1) await to.connect(never);
    for (const [index, address] of dialed.entries()) expect(address).not.toBe(dialed[index + 1]);
    expect(closed).toEqual(dialed.slice(0, -1));
  });

  test('asks where managers were before once those of now are gone, and takes none that a recovery left behind', async () => {
    await using to = ways('m2', 'm3', 'm4');
    await to.connect(never);
    await identity.change({ incarnation: 3, managers: managersNamed(['m2']) });
    dialed = [];
    answers.set('m2:2377', 'refuses');
    await expect(to.connect(never)).rejects.toThrow('m2:2377 refuses');
    expect(dialed[0]).toBe('m2:2377');
    expect(dialed.toSorted()).toEqual(['m2:2377', 'm3:2377', 'm4:2377']);
    incarnations.set('m3:2377', 4);
    await to.connect(never);
    expect(dialed.at(-1)).toBe('m3:2377');
  });

  test('with one manager turns to that one again', async () => {
    await using to = ways('m2');
    await to.connect(never);
    await to.connect(never);
    expect(dialed).toEqual(['m2:2377', 'm2:2377']);
  });
});

describe('a slow manager', () => {
  test('is dialed once, and taken when it answers some rounds later', async () => {
    await using to = ways('m2');
    answers.set('m2:2377', 'is slow');
    const outcomes: string[] = [];
    while (outcomes.length < 4) {
      const connecting = codeOf(to.connect(never));
      await clock.advance(limits.rpcConnectMs);
      outcomes.push(await connecting);
    }
    expect(outcomes).toEqual(['unavailable', 'unavailable', 'unavailable', 'connected']);
    expect([dialed, closed]).toEqual([['m2:2377'], []]);
  });

  test('is dialed again after a reset, because the first dial holds the former certificate', async () => {
    await using to = ways('m2');
    answers.set('m2:2377', 'is slow');
    const connecting = to.connect(never);
    await clock.advance(1000);
    to.reset();
    await clock.advance(0);
    expect([dialed, closed]).toEqual([['m2:2377', 'm2:2377'], ['m2:2377']]);
    await to[Symbol.asyncDispose]();
    expect(await codeOf(connecting)).toBe('unavailable');
  });

  test('is left only once another one is ready, whose channel the next session uses', async () => {
    await using to = ways('m2', 'm3');
    answers.set('m3:2377', 'refuses');
    const first = await to.connect(never);
    answers.set('m2:2377', 'is slow');
    const replacing = to.replace(never);
    await clock.advance(2500);
    expect(closed).not.toContain('m2:2377');
    answers.delete('m3:2377');
    await clock.advance(5000);
    await replacing;
    dialed = [];
    expect(await to.connect(never)).not.toBe(first);
    expect(dialed).toEqual([]);
    expect(closed.filter((address) => address === 'm2:2377')).toHaveLength(2);
  });

  test('is kept when it answers before another one does', async () => {
    await using to = ways('m2', 'm3');
    answers.set('m3:2377', 'is slow');
    const connecting = to.connect(never);
    await clock.advance(limits.rpcConnectMs);
    await connecting;
    closed = [];
    const answered = new AbortController();
    const replacing = to.replace(answered.signal);
    await clock.advance(1000);
    answered.abort(new Error('answered'));
    await expect(replacing).rejects.toThrow('answered');
    expect(closed).toEqual(['m3:2377']);
  });
});

describe('the worker of a manager', () => {
  test('turns to its own manager, and never dials its own node', async () => {
    await using to = ways('m1', 'm2');
    isServing = true;
    expect(await to.connect(never)).toBe(own);
    isServing = false;
    await to.connect(never);
    expect(dialed).toEqual(['m2:2377']);
  });

  test('waits for its own manager where there is no other', async () => {
    await using to = ways('m1');
    const connecting = to.connect(never);
    isServing = true;
    await to.moveToOwnManager(never);
    expect(await connecting).toBe(own);
  });

  test('asks no others any more once its own manager serves', async () => {
    await using to = ways('m1', 'm2');
    answers.set('m2:2377', 'is silent');
    const connecting = to.connect(never);
    isServing = true;
    await to.moveToOwnManager(never);
    expect(await connecting).toBe(own);
  });

  test('turns to another one while its own manager is behind, unless none takes it', async () => {
    await using to = ways('m1', 'm2');
    isServing = true;
    answers.set('own', 'refuses');
    expect(await to.connect(never)).not.toBe(own);
    answers.set('m2:2377', 'refuses');
    expect(await to.connect(never)).toBe(own);
  });

  test('keeps its session while its own manager is behind, and would open none', async () => {
    await using to = ways('m1', 'm2');
    await to.connect(never);
    isServing = true;
    answers.set('own', 'is silent');
    const moved = to.moveToOwnManager(never);
    await clock.advance(60_000);
    expect(closed).toEqual([]);
    answers.delete('own');
    await clock.advance(10_000);
    await moved;
    expect(closed).toEqual(['m2:2377']);
  });

  test('stays where it is when its own manager ends before it has caught up', async () => {
    await using to = ways('m1', 'm2');
    await to.connect(never);
    isServing = true;
    answers.set('own', 'refuses');
    const moved = to.moveToOwnManager(never);
    isServing = false;
    await clock.advance(10_000);
    await moved;
    expect(closed).toEqual([]);
  });

  test('moves to its own manager once that serves', async () => {
    await using to = ways('m1', 'm2');
    await to.connect(never);
    isServing = true;
    await to.moveToOwnManager(never);
    expect(closed).toEqual(['m2:2377']);
  });
});

test('closed ways lead nowhere, also for who waits, or asks', async () => {
  const asked = ways('m2');
  answers.set('m2:2377', 'is silent');
  const asking = codeOf(asked.connect(never));
  await asked[Symbol.asyncDispose]();
  expect(await asking).toBe('unavailable');
  expect(closed).toEqual(['m2:2377']);
  const to = ways('m1');
  const waiting = to.connect(never);
  await to[Symbol.asyncDispose]();
  await to[Symbol.asyncDispose]();
  await expect(waiting).rejects.toMatchObject({ code: 'unavailable' });
  await expect(to.connect(never)).rejects.toMatchObject({ code: 'unavailable' });
});
