// Shows which image lookups go to registries through the engine, while they respond and while they
// hang, and how long clients wait.
import { beforeEach, describe, expect, test } from 'vitest';
import { limits } from '../../../../common/pure/limits.ts';
import type { EngineResponse } from '../../../../node/httpapi/engine-port.ts';
import { ApiFixture, type Answer } from '../../../lib/api-fixture.ts';
import { deadlines } from '../../../../node/deadlines.ts';
import {
  apiDistributionNewMs,
  apiDistributionSlowMs,
  maxRegistryLookups,
  maxRegistryLookupsAtOnce,
  registrySilentMs,
} from '../../../../node/httpapi/registry-lookups.ts';

let api: ApiFixture;

beforeEach(() => {
  api = new ApiFixture();
});

/** A fake registry lookup whose responses the test releases. */
class Registry {
  readonly #waiting: ((response: EngineResponse) => void)[] = [];

  constructor(...images: readonly string[]) {
    for (const image of images)
      api.engine.answers.set(`/distribution/${image}/json`, (_, signal) => {
        const { promise, resolve, reject } = Promise.withResolvers<EngineResponse>();
        this.#waiting.push(resolve);
        signal.addEventListener('abort', () => {
          reject(signal.reason);
        });
        return promise;
      });
  }

  async answer(status = 200): Promise<void> {
    this.#waiting.shift()?.({
      status,
      headers: new Map(),
      body: new TextEncoder().encode('{"message":"x"}'),
    });
    await api.clock.settle();
  }

  get asked(): number {
    return api.engine.requests.filter(({ path }) => path.includes('/distribution/')).length;
  }
}

async function lookUp(image: string): Promise<Answer> {
  return await api.ask('GET', `/distribution/${image}/json`);
}

const late = { status: 503, json: { message: 'the registry does not answer in time' } };

describe('a registry that does not answer', () => {
  test('is asked once, whatever clients want of it, and each client waits no longer than the limit', async () => {
    const registry = new Registry('reg:5000/a', 'reg:5000/b');
    const first = lookUp('reg:5000/a');
    const second = lookUp('reg:5000/b');
    await api.clock.advance(apiDistributionNewMs - 1);
    const third = lookUp('reg:5000/b');
    await api.clock.advance(1);
    expect([await first, await second]).toMatchObject([late, late]);
    expect(await lookUp('reg:5000/c')).toMatchObject(late);
    await api.clock.advance(apiDistributionNewMs);
    expect(await third).toMatchObject(late);
    expect(registry.asked).toBe(1);
  });

  test('holds up a local image only briefly', async () => {
    new Registry('a');
    api.engine.json('/images/a/json', { RepoDigests: [] });
    const asked = lookUp('a');
    await api.clock.advance(limits.apiDistributionMs);
    expect(await asked).toMatchObject(late);
  });

  test('is asked again a while after the engine gave up', async () => {
    const registry = new Registry('reg:5000/a');
    const first = lookUp('reg:5000/a');
    await api.clock.advance(40_000);
    expect(await first).toMatchObject(late);
    await registry.answer(500);
    await api.clock.advance(registrySilentMs - 1);
    expect(await lookUp('reg:5000/a')).toMatchObject(late);
    expect(registry.asked).toBe(1);
    await api.clock.advance(1);
    const again = lookUp('reg:5000/a');
    await api.clock.settle();
    await registry.answer();
    expect(await again).toMatchObject({ status: 200 });
  });

  test('keeps nobody from another one', async () => {
    new Registry('reg:5000/a');
    void lookUp('reg:5000/a');
    api.engine.json('/distribution/a/json', {});
    expect(await lookUp('a')).toMatchObject({ status: 200 });
  });

  test('is forgotten by an engine that does not answer either', async () => {
    const registry = new Registry('reg:5000/a');
    const first = lookUp('reg:5000/a');
    await api.clock.advance(deadlines.engineAnswerMs + registrySilentMs);
    expect(await first).toMatchObject(late);
    void lookUp('reg:5000/a');
    await api.clock.settle();
    expect(registry.asked).toBe(2);
  });
});

describe('a registry that answers', () => {
  test('is asked once by all who ask the same with the same login', async () => {
    const registry = new Registry('reg:5000/a');
    const asked = [1, 2, 3].map(() => lookUp('reg:5000/a'));
    const other = api.ask('GET', '/distribution/reg:5000/a/json', {
      headers: { 'x-registry-auth': 'mine' },
    });
    await api.clock.settle();
    await registry.answer(401);
    await registry.answer();
    expect(await Promise.all(asked)).toMatchObject([
      { status: 401 },
      { status: 401 },
      { status: 401 },
    ]);
    expect(await other).toMatchObject({ status: 200 });
    expect(registry.asked).toBe(2);
  });

  test('is asked several things at once after it has shown that it answers', async () => {
    const images = Array.from({ length: maxRegistryLookupsAtOnce + 2 }, (_, i) => `reg:5000/i${i}`);
    const registry = new Registry(...images);
    const asked = images.map(lookUp);
    await api.clock.settle();
    expect(registry.asked).toBe(1);
    await registry.answer();
    expect(registry.asked).toBe(1 + maxRegistryLookupsAtOnce);
    for (const _ of images) await registry.answer();
    for (const answer of await Promise.all(asked)) expect(answer.status).toBe(200);
  });

  test('is not asked for a client that left before its turn', async () => {
    const registry = new Registry('reg:5000/a', 'reg:5000/b');
    const leaving = new AbortController();
    const first = lookUp('reg:5000/a');
    void api
      .ask('GET', '/distribution/reg:5000/b/json', { signal: leaving.signal })
      .catch(() => undefined);
    await api.clock.settle();
    leaving.abort(new Error('gone'));
    await api.clock.settle();
    await registry.answer();
    expect(await first).toMatchObject({ status: 200 });
    expect(registry.asked).toBe(1);
  });
});

describe('a registry that takes 6 s', () => {
  async function lookUpSlowly(registry: Registry, image: string): Promise<number> {
    const asked = lookUp(image);
    await api.clock.advance(6000);
    await registry.answer();
    return (await asked).status;
  }

  test('is waited for when the image came from it, but not for ever', async () => {
    const registry = new Registry('reg:5000/a');
    api.engine.json('/images/reg%3A5000/a/json', { RepoDigests: ['reg:5000/a@sha256:1'] });
    expect(await lookUpSlowly(registry, 'reg:5000/a')).toBe(200);
    const again = lookUp('reg:5000/a');
    await api.clock.advance(apiDistributionSlowMs);
    expect(await again).toMatchObject(late);
  });

  test.each([
    [{ Pull: [{ Repository: 'docker.io/library/a' }] }, 200],
    [{ Build: [{ Ref: 'x' }] }, 503],
    [undefined, 503],
  ])('with the containerd store and the identity %j gives %i', async (Identity, status) => {
    api.engine.version = '1.53';
    api.engine.json('/images/a/json', { Descriptor: {}, RepoDigests: ['a@sha256:1'], Identity });
    expect(await lookUpSlowly(new Registry('a'), 'a')).toBe(status);
  });

  test('is waited for once it is known to be slow, except for an image that exists only locally', async () => {
    const registry = new Registry('reg:5000/a', 'reg:5000/local');
    api.engine.json('/images/reg%3A5000/local/json', { RepoDigests: null });
    expect(await lookUpSlowly(registry, 'reg:5000/a')).toBe(503);
    expect(await lookUpSlowly(registry, 'reg:5000/a')).toBe(200);
    expect(await lookUpSlowly(registry, 'reg:5000/local')).toBe(503);
  });
});

describe('many images at once', () => {
  async function statuses(count, takesMs, withinMs, status = 200, message = '') {
    const images = Array.from({ length: count }, (_, index) => `i${index}`);
    for (const image of images)
      api.engine.answers.set(`/distribution/${image}/json`, async (_, signal) => {
        await api.clock.sleep(takesMs, signal);
        return {
          status,
          headers: new Map(),
          body: new TextEncoder().encode(JSON.stringify({ message })),
        };
      });
    const asked = Promise.all(images.map(lookUp));
    await api.clock.advance(withinMs);
    return [...new Set((await asked).map((one) => one.status))];
  }

  test.each([
    [5, 1200, 2400],
    [30, 2200, 6600],
    [200, 1900, 27_000],
  ])('%i lookups of %i ms succeed within %i ms', async (count, takesMs, withinMs) => {
    expect(await statuses(count, takesMs, withinMs)).toEqual([200]);
  });

  test('a refusal with status 500 is a response', async () => {
    expect(await statuses(30, 2000, 6000, 500, 'manifest unknown')).toEqual([500]);
  });

  test('the slow failures of an unreachable registry do not add up', async () => {
    expect(await statuses(30, 3000, 6000, 500, 'no route to host')).toEqual([500, 503]);
  });
});

test('more images than can wait are refused at once', async () => {
  const images = Array.from({ length: maxRegistryLookups + 1 }, (_, index) => `reg:5000/i${index}`);
  new Registry(...images);
  const asked = images.map(lookUp);
  expect((await asked.at(-1))?.status).toBe(503);
  await api.clock.advance(apiDistributionNewMs);
  await Promise.all(asked);
});
