/**
 * The cost of publishing to JetStream on the write rate. Two clusters of three managers take turns, and only one of them has `--nats-url`.
 * `SHOAL_BENCH=full` measures; results are in docs/development/benchmarks.md.
 */
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { NatsServer } from '../../integration/lib/nats-server.ts';
import { MemberDaemon } from '../../integration/node/lib/member-daemon.ts';
import { measureWrites, middle, type LoadResult, type Target } from './writes.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const warmMs = isFull ? 20_000 : 500;
const turnMs = isFull ? 2000 : 500;
const turns = isFull ? 31 : 1;

async function startCluster(
  stack: AsyncDisposableStack,
  firstHost: number,
  flags: Record<string, string>,
): Promise<readonly Target[]> {
  const daemons: MemberDaemon[] = [];
  for (const host of [firstHost, firstHost + 1, firstHost + 2]) {
    const daemon = stack.use(
      await MemberDaemon.start(`m${host}`, `127.0.0.${host}:25140`, undefined, flags),
    );
    const [founder] = daemons;
    if (founder === undefined) await daemon.init();
    else await daemon.join([founder.address], (await founder.tokens()).Manager);
    daemons.push(daemon);
  }
  return daemons.map(({ directory }) => ({ socketPath: join(directory, 'api.sock') }));
}

test('writes with and without publishing', async () => {
  await using stack = new AsyncDisposableStack();
  const nats = stack.use(await NatsServer.start());
  const plain = await startCluster(stack, 151, {});
  const publishing = await startCluster(stack, 154, { '--nats-url': nats.url });
  let [written, published] = [0, 0];
  const stored = () =>
    nats.manage(async ({ streams }) => (await streams.info('SHOAL_EVENTS')).state.last_seq);
  const load = async (targets: readonly Target[], durationMs: number): Promise<LoadResult> => {
    const next = () => {
      written += 1;
      if (targets === publishing) published += 1;
      const spec = {
        Name: `s${written}`,
        TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
        Mode: { Replicated: { Replicas: 0 } },
      };
      return { path: '/v1.41/services/create', body: JSON.stringify(spec) };
    };
    const result = await measureWrites({ targets, connections: 64, durationMs, next });
    expect(result.failure).toBeUndefined();
    // Wait until all events are in NATS, so that publishing does not slow the other cluster's
    // round.
    await expect.poll(stored, { timeout: 60_000 }).toBeGreaterThan(published);
    return result;
  };
  for (const targets of [plain, publishing]) await load(targets, warmMs);
  const results = new Map<readonly Target[], LoadResult[]>([
    [plain, []],
    [publishing, []],
  ]);
  for (let turn = 0; turn < turns; turn += 1) {
    for (const targets of turn % 2 === 0 ? [plain, publishing] : [publishing, plain])
      results.get(targets)?.push(await load(targets, turnMs));
  }
  const [without, withNats] = [...results.values()];
  const ratios = withNats
    .map(({ perSecond }, turn) => perSecond / without[turn].perSecond)
    .toSorted((one, other) => one - other);
  const quartiles = [0.25, 0.5, 0.75].map((part) => ratios[Math.floor(turns * part)].toFixed(3));
  console.log(
    JSON.stringify({
      without: middle(without),
      withNats: middle(withNats),
      quartiles,
      published,
      load: loadavg(),
    }),
  );
});
