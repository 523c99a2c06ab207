// How a node copies, bounds and reads the logs of removed containers.
import { createHash } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { newListKeptLogsRequest, newLogRead } from '../../../../proto/gen/logs.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { keptLogsRig } from '../../../lib/worker/kept-logs-rig.ts';

const { signal } = new AbortController();
const dayMs = 86_400_000;

const timeOf = (second) => new Date(1000 * second).toISOString().replace('Z', '000000Z');
const line = (second, text, more = {}) => ({
  source: 'stdout',
  timestamp: timeOf(second),
  details: '',
  text: new TextEncoder().encode(text),
  ...more,
});
/** Lines of 1 KiB that hardly compress, one a second. */
const noise = (from, count) => () =>
  Array.from({ length: count }, (_, index) => {
    const text = createHash('shake128', { outputLength: 768 })
      .update(`${from + index}`)
      .digest('base64');
    return [line(from + index, `${from + index} ${text}\n`)];
  });

function nodeOn(disk = new MemoryDisk({ random: seededRandom(1) }), clock = new VirtualClock()) {
  const rig = keptLogsRig(disk, clock);
  const read = async (taskId, options = {}, lines = []) => {
    const order = newLogRead({ taskId, stdout: true, stderr: true, tail: -1, ...options });
    for await (const batch of rig.keptLogs.lines(order, undefined, signal)) lines.push(...batch);
    return lines;
  };
  const numbers = async (...args) =>
    (await read(...args)).map(({ timestamp }) => Date.parse(timestamp) / 1000);
  const list = (after = '') =>
    rig.keptLogs.listKeptLogs(newListKeptLogsRequest({ stack: 'shop', after }));
  const losses = async () =>
    (await list()).logs.filter(({ loss }) => loss).map(({ loss, lastMs }) => [loss, lastMs / 1000]);
  const files = async () =>
    (await disk.list('/worker/logs').catch(() => [])).map(({ name }) => name);
  return { ...rig, disk, clock, read, numbers, list, losses, files };
}

const mixed = [
  line(1, 'Größe: \u001B[31mer\u001B[0mror (a+b)\n'),
  line(2, 'a piece without an end', { source: 'stderr', details: 'env=a%20b' }),
  line(3, '\n'),
  line(4, '', { text: Uint8Array.of(0xff, 0x00, 0x20, 0x0a) }),
  line(5, 'ERROR again\r\n', { source: 'stderr' }),
];

test('lines come back byte for byte, also after a power cut', async () => {
  const node = nodeOn();
  await node.disk.makeDirectory('/worker');
  await node.disk.syncDirectory('/');
  await node.keep('a', () => [mixed]);
  expect(await nodeOn(node.disk.crash()).read('a')).toEqual(mixed);
});

test.each([
  [{ text: 'error' }, [1, 5]],
  [{ text: 'GRÖßE' }, [1]],
  [{ text: '(a+b)' }, [1]],
  [{ text: '1970' }, []],
  [{ text: 'env' }, []],
  [{ since: '2.000000000', until: timeOf(4) }, [2, 3, 4]],
  [{ since: '2.000000001' }, [3, 4, 5]],
  [{ after: timeOf(3), tail: 1 }, [4, 5]],
  [{ tail: 2 }, [4, 5]],
  [{ tail: 0 }, []],
  [{ stdout: false }, [2, 5]],
])('a read with %o selects %o', async (options, expected) => {
  const node = nodeOn();
  await node.keep('a', () => [mixed]);
  expect(await node.numbers('a', options)).toEqual(expected);
});

test('a long log is whole, and a damaged file costs only its own lines', async () => {
  const node = nodeOn();
  await node.keep('a', noise(1, 2500));
  const all = Array.from({ length: 2500 }, (_, index) => index + 1);
  expect(await node.numbers('a')).toEqual(all);
  expect(await node.numbers('a', { text: ' ' })).toEqual(all);
  expect(await node.numbers('a', { tail: 1200 })).toEqual(all.slice(-1200));
  node.disk.corrupt('/worker/logs/a.000001.zst', 50_000);
  const rest = [];
  await expect(node.read('a', {}, rest)).rejects.toThrow('a part of its kept log is missing');
  expect([rest.length < 2500, rest[0].timestamp, rest.at(-1).timestamp]).toEqual([
    true,
    timeOf(1),
    timeOf(2500),
  ]);
});

test('a copy that a crash interrupts at any point is repeated without duplicates', async () => {
  for (let step = 1, isDone = false; !isDone; step++) {
    const node = nodeOn();
    node.disk.stopAt(step);
    isDone = await Promise.race([
      node.keep('a', noise(1, 1100)).then(() => true),
      node.disk.stopped,
    ]);
    const next = nodeOn(node.disk.crash('kept'));
    await next.keep('a', noise(1, 1100));
    expect([(await next.read('a')).length, await next.files()]).toEqual([
      1100,
      ['a.000000.zst', 'a.000001.zst'],
    ]);
  }
});

test("a service's oldest lines go beyond its bound, and no other service's", async () => {
  const node = nodeOn();
  await node.keep('other', noise(1, 10), { service: 'db' });
  await node.keep('a', noise(11, 500), { maxBytes: 2 ** 20 });
  await node.keep('b', noise(511, 1200), { maxBytes: 2 ** 20 });
  const counts = await Promise.all(
    ['other', 'a', 'b'].map(async (id) => (await node.read(id)).length),
  );
  expect(counts).toEqual([10, 0, 1200]);
  expect(await nodeOn(node.disk.crash('kept')).losses()).toEqual([
    ['a node keeps 1MiB of them', 510],
  ]);
});

test('logs expire, later their record does, and then the node has no timer', async () => {
  const node = nodeOn();
  const end = new AbortController();
  onTestFinished(() => end.abort());
  void node.logArchive.run(end.signal);
  await node.keep('a', noise(1, 3));
  await node.clock.advance(7 * dayMs - 1);
  expect(await node.numbers('a')).toEqual([1, 2, 3]);
  await node.clock.advance(2);
  expect([await node.numbers('a'), await node.losses()]).toEqual([[], [['they have expired', 3]]]);
  await node.clock.advance(31 * dayMs);
  expect([await node.files(), node.clock.nextDueMs()]).toEqual([[], undefined]);
});

test('the owner of the disk frees the oldest logs, and no more than it needs', async () => {
  const node = nodeOn();
  await node.keep('b', noise(11, 1));
  await node.keep('a', noise(1, 1), { service: 'db' });
  const holds = async () => true;
  expect(await node.logArchive.measure({ holds })).toEqual({ bytes: 8192, inodes: 2 });
  const missing = async () =>
    (await node.files()).includes('a.000000.zst') ? { bytes: 1 } : undefined;
  await node.logArchive.free({ holds, missing }, signal);
  expect([await node.numbers('b'), await node.losses()]).toEqual([
    [11],
    [['the disk was full', 1]],
  ]);
});

test.each([
  ['down to its reserve', (node) => (node.spare.bytes = 0)],
  ['altogether', (node) => node.disk.setCapacity(0)],
])('a disk that is full %s does not prevent the removal', async (_, fill) => {
  const node = nodeOn();
  fill(node);
  await node.keep('a', noise(1, 3));
  expect([await node.numbers('a'), await node.losses()]).toEqual([
    [],
    [['the disk was full', expect.any(Number)]],
  ]);
});

test('a log that keeps breaking off is given up with what was read, and not copied again', async () => {
  const node = nodeOn();
  function* broken() {
    yield* noise(1, 2)();
    throw new ShoalError('engineUnavailable', 'the connection broke');
  }
  for (const _ of [1, 2]) await expect(node.keep('a', broken)).rejects.toThrow('broke');
  for (const _ of [3, 4]) await node.keep('a', broken);
  expect([node.engine.reads, await node.numbers('a')]).toEqual([3, [1, 2]]);
  expect((await node.losses())[0][0]).toContain('could not copy');
});

test('a rotation and a hurried copy are recorded as losses', async () => {
  const node = nodeOn();
  const LogConfig = { Type: 'json-file', Config: { 'max-size': '10k', 'max-file': '2' } };
  await node.keep('a', noise(100, 15), { LogConfig });
  await node.keep('b', noise(100, 2), { LogConfig });
  await node.keep('pulled', noise(50, 15), { LogConfig, startedAtMs: 49_000 });
  await node.keep('restarted', noise(60, 15), { LogConfig, startedAtMs: 70_000, service: 'x' });
  await node.keep('both', noise(50, 15), { LogConfig, pulledAtMs: 49_000, startedAtMs: 70_000 });
  const single = { Type: 'json-file', Config: { 'max-size': '10m' } };
  await node.keep('short', () => [[line(100, 'up\n')]], { LogConfig: single });
  const many = () => [Array.from({ length: 20_005 }, (_, index) => line(index + 1, 'x\n'))];
  await node.keep('c', many, { urgency: 'hurried' });
  expect(await node.losses()).toEqual([
    ['the engine has rotated them', 100],
    ['only the last 20000 lines were kept', 6],
    ['the engine has rotated them', 60],
  ]);
});

test("a hurried copy notices its limit, which counts the engine's pieces", async () => {
  const node = nodeOn();
  const texts = [...Array.from({ length: 19_997 }, () => 'x\n'), `${'x'.repeat(40_000)}\n`];
  const lines = () => [texts.map((text, index) => line(index + 1, text))];
  await node.keep('a', lines, { urgency: 'hurried' });
  expect(await node.losses()).toEqual([['only the last 20000 lines were kept', 1]]);
});

test('a remote log driver leaves only a record, and a purged stack nothing', async () => {
  const node = nodeOn();
  node.content.topology.logPurges = [{ stack: 'shop', revision: 5 }];
  await node.keep('a', noise(1, 1), { specVersion: 6, LogConfig: { Type: 'syslog' } });
  await node.keep('b', noise(1, 1), { specVersion: 5 });
  await node.keep('c', noise(1, 1), { specVersion: 6 });
  await node.keep('d', noise(1, 1), { specVersion: 6, LogConfig: { Type: 'none' } });
  expect(await node.files()).toEqual(['a.000000.zst', 'c.000000.zst']);
  expect(await node.losses()).toEqual([['the log driver syslog has them', expect.any(Number)]]);
});

test('a long list comes in pages', async () => {
  const node = nodeOn();
  const ids = Array.from({ length: 100 }, (_, index) => `${100 + index}`.padEnd(3000, 'x'));
  for (const id of ids) await node.keep(id, noise(1, 1));
  const first = await node.list();
  const second = await node.list(first.last);
  expect([second.logs.length > 0, second.last]).toEqual([true, '']);
  expect([...first.logs, ...second.logs].map(({ taskId }) => taskId)).toEqual(ids);
});

test.each([
  ['hurried', ['c', 'a', 'b']],
  ['awaited', ['a', 'c', 'b']],
])('a caller that is %s takes over a copy that waits', async (urgency, expected) => {
  const node = nodeOn();
  const slow = Promise.withResolvers();
  const done = [];
  async function* stuck() {
    yield await slow.promise;
  }
  const all = ['a', 'b', 'c'].map((id) =>
    node.keep(id, id === 'a' ? stuck : noise(1, 2)).then(() => done.push(id)),
  );
  await node.clock.settle();
  const urgent = node.logKeeper.keep('c', urgency, signal);
  if (urgency === 'hurried') await urgent;
  await node.clock.settle();
  slow.resolve([]);
  await Promise.all([urgent, ...all]);
  expect([done, await node.numbers('c')]).toEqual([expected, [1, 2]]);
});

test("a task's read looks only at its own files", async () => {
  const node = nodeOn();
  for (const id of ['a', 'b', 'c']) await node.keep(id, noise(1, 1));
  const looks = vi.spyOn(node.logArchive, 'isPurged');
  expect([await node.numbers('b'), looks.mock.calls.length]).toEqual([[1], 1]);
});
