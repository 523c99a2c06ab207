// Tests the order of lines from several tasks, of which some are read through another manager.
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { RpcChannel } from '../../../../common/ports/rpc.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { logNodeMs, maxLogReads } from '../../../../manager/logs/broker/limits.ts';
import { liveDelayMs } from '../../../../manager/logs/broker/line-merge.ts';
import { containerOf, LogRig } from '../../../lib/worker/log-rig.ts';

const homes = { a: 'one', b: 'two', c: 'two' };
let rig: LogRig;

beforeEach(async () => {
  rig = new LogRig();
  rig.at('two').moveTo(rig.addManager('second'));
  for (const [task, node] of Object.entries(homes)) await rig.task(task, node);
});

afterEach(async () => {
  await rig[Symbol.asyncDispose]();
});

/** Each letter of `tasks` writes the next number, a millisecond apart. Returns the lines in order. */
async function write(tasks: string, padding = ''): Promise<string[]> {
  const lines = [];
  for (const [index, task] of tasks.split('').entries()) {
    rig.at(homes[task]).engine.write(containerOf(task), `${index}${padding}`);
    lines.push(`${task} ${index}${padding}`);
    await rig.clock.advance(1);
  }
  return lines;
}

/** Delays each batch of the first node. */
async function slowDown(delayMs: number): Promise<void> {
  rig.at('one').disconnect();
  rig.at('one').connect((channel): RpcChannel => ({
    async unary(method, request, options) {
      await rig.clock.sleep(delayMs, options.signal);
      return await channel.unary(method, request, options);
    },
    serverStream: (method, request, options) => channel.serverStream(method, request, options),
  }));
  await rig.clock.settle();
}

test.each([false, true])('history waits for a slow node (follow: %s)', async (follow) => {
  const lines = await write('bacabcca');
  await slowDown(1000);
  const client = await rig.read({ follow });
  const live = follow ? await write('b') : [];
  await rig.clock.advance(4500);
  expect(client.texts).toEqual([...lines, ...live]);
});

test('long logs are merged with a few batches of each in memory, also if they share a stream', async () => {
  const padding = 'x'.repeat(8000);
  const lines = await write(`${'c'.repeat(150)}${'abc'.repeat(50)}${'b'.repeat(100)}`, padding);
  const client = await rig.read({}, undefined, 1);
  for (const node of rig.nodes.values())
    for (const { log } of node.engine.containers())
      expect(log.linesRead * padding.length).toBeLessThan(6 * limits.logBatchBytes);
  client.eat(Infinity);
  await rig.clock.settle();
  expect(client.texts.map((text) => text.slice(0, 6))).toEqual(
    lines.map((text) => text.slice(0, 6)),
  );
  expect(client.ended).toBe('end');
});

test('short logs are merged even if there are more than can be read at once', async () => {
  const names = Array.from({ length: maxLogReads + 20 }, (_, index) => `t${index}`);
  for (const name of names) await rig.task(name, 'one');
  for (const name of names.reverse()) {
    rig.at('one').engine.write(containerOf(name), 'hello');
    await rig.clock.advance(1);
  }
  expect((await rig.read()).texts).toEqual(names.map((name) => `${name} hello`));
});

test('a node that stays silent delays the others once, and its lines come late', async () => {
  await write('abc');
  await slowDown(logNodeMs + 1000);
  const client = await rig.read();
  await rig.clock.advance(logNodeMs);
  expect(client.texts).toEqual(['b 1', 'c 2']);
  await rig.clock.advance(3 * logNodeMs);
  expect(client).toMatchObject({ texts: ['b 1', 'c 2', 'a 0'], ended: 'end' });
});

test('a task that is quiet or has no log does not hold back a followed history', async () => {
  const lines = await write('abb');
  const client = await rig.read({ follow: true });
  await rig.clock.advance(liveDelayMs);
  expect(client.texts).toEqual(lines);
});

test('live lines wait a moment for older ones', async () => {
  await slowDown(liveDelayMs / 2);
  const client = await rig.read({ follow: true, tail: 0 });
  const lines = await write('ab');
  await rig.clock.advance(liveDelayMs);
  expect(client.texts).toEqual(lines);
});

test('the pieces of a long line stay together', async () => {
  await write('b');
  for (const text of ['first', 'second'])
    for (const task of ['a', 'b']) rig.at(homes[task]).engine.write(containerOf(task), text);
  const { texts } = await rig.read();
  expect(texts.map(([task]) => task).join('')).toMatch(/^b(aabb|bbaa)$/);
});
