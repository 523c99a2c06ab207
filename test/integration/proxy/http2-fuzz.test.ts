// Fuzzes the HTTP/2 front end of a real proxy process with mutated header lists and frames.
import { expect, it } from 'vitest';
import { seededRandom, type Random } from '../../../common/pure/random.ts';
import { isLongRun } from '../../lib/long-run.ts';
import { connectTo, startBackends } from '../../lib/sockets.ts';
import { mutate, oneOf, readStrictly, seed } from '../../lib/worker/http-fuzz.ts';
import { routeTo } from '../../lib/worker/proxy-routes.ts';
import { askHttp2, frame, HttpStage, never } from './http-stage.ts';

type Field = [name: string, value: string];

const rounds = isLongRun ? 5_000 : 250;
const data = 0;
const headers = 1;
const reset = 3;
const settings = 4;
const ping = 6;
const windowUpdate = 8;
const continuation = 9;
const endStream = 1;
const endHeaders = 4;
const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const pingPayload = [...Buffer.from('finished')];
const extraFields: Field[] = [
  ['content-length', '5'],
  ['content-length', '3'],
  ['content_length', '3'],
  ['transfer-encoding', 'chunked'],
  ['connection', 'upgrade'],
  ['host', 'other.test'],
  ['x-forwarded-for', 'forged'],
  ['cookie', 'a=b'],
  ['a', 'b\r\n\r\nGET /smuggled HTTP/1.1'],
  [':path', '/second'],
];

/** Encodes fields as HPACK literals. Names and values are shorter than 127 bytes. */
function hpack(fields: readonly Field[]): number[] {
  const literal = (text: string) => [text.length, ...Buffer.from(text.slice(0, 126), 'latin1')];
  return fields.flatMap(([name, value]) => [0, ...literal(name), ...literal(value)]);
}

/** Returns the frames of a POST. Its path carries `id` three times, so that a mutation cannot turn it into another request. */
function requestFrames(id: number, streamId: number, random: Random): Buffer[] {
  const chance = (oneIn: number) => random.below(oneIn) === 0;
  const fields: Field[] = [
    [':method', 'POST'],
    [':scheme', 'http'],
    [':path', `/${id}/${id}/${id}`],
    [':authority', 'web.test'],
  ];
  while (chance(2)) fields.push([...oneOf(extraFields, random)]);
  if (chance(4)) {
    const field = oneOf(fields, random);
    const part = random.below(2);
    field[part] = mutate(field[part] ?? '', random);
  }
  const block = hpack(fields);
  const cut = random.below(block.length);
  const frames = [
    frame(headers, 0, streamId, block.slice(0, cut)),
    frame(continuation, endHeaders, streamId, block.slice(cut)),
    frame(data, 0, streamId, [...Buffer.from('hello')]),
    chance(4)
      ? frame(headers, endStream | endHeaders, streamId, hpack([oneOf(extraFields, random)]))
      : frame(data, endStream, streamId, []),
  ];
  if (chance(4)) {
    const type = oneOf([reset, reset, windowUpdate, data, random.below(12)], random);
    const stray = frame(type, random.below(2), streamId, [0, 0, 0, random.below(14)]);
    frames.splice(2 + random.below(3), 0, stray);
  }
  if (chance(8)) {
    // The first three bytes, the length, stay intact so that the proxy does not wait for more.
    const victim = oneOf(frames, random);
    victim[3 + random.below(victim.length - 3)] = random.below(256);
  }
  return frames;
}

/** Sends each batch of frames and waits until the proxy has read it or has closed the connection. Then it resets the connection. */
async function play(port: number, batches: readonly Buffer[][]): Promise<void> {
  const socket = await connectTo(port);
  let wake: () => void;
  const isOver = new Promise((resolve) => socket.on('end', resolve).on('error', resolve));
  socket.on('data', (chunk: Buffer) => {
    if (chunk.includes('finished')) wake();
  });
  socket.write(Buffer.concat([preface, frame(settings, 0, 0, [])]));
  for (const batch of batches) {
    const isRead = new Promise<void>((resolve) => (wake = resolve));
    socket.write(Buffer.concat([...batch, frame(ping, 0, 0, pingPayload)]));
    await Promise.race([isRead, isOver]);
  }
  socket.resetAndDestroy();
}

it(
  `sends tasks only plain requests, delivers no POST twice and stays up (seed ${seed})`,
  async () => {
    const random = seededRandom(seed);
    const connections: { text: string }[] = [];
    await using tasks = await startBackends(1, (socket) => {
      const connection = { text: '' };
      connections.push(connection);
      socket.on('end', () => socket.end());
      socket.setEncoding('latin1').on('data', (text: string) => {
        connection.text += text;
        if (/(?:\r\n\r\nhello|\r\n0\r\n(?:.+\r\n)*\r\n)$/.test(connection.text))
          socket.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok');
      });
    });
    await using stage = await HttpStage.start();
    await stage.route([routeTo('web.test', tasks)]);
    const { client } = stage.daemon;
    const { pid } = client.status();
    for (let round = 0; round < rounds; round += 1) {
      const batches = [0, 1, 2].map((index) =>
        requestFrames(3 * round + index, 2 * index + 1, random),
      );
      await play(stage.httpPort, batches);
    }

    const last = await askHttp2(
      stage.http2(),
      { ':authority': 'web.test', ':method': 'POST' },
      'hello',
    );
    expect([last.body, client.status().pid]).toEqual(['ok', pid]);
    await expect
      .poll(async () => (await client.stats(never)).tasks, { timeout: 20_000 })
      .toEqual([]);
    const requests = connections.flatMap(({ text }) => readStrictly(text));
    for (const { head } of requests)
      expect(head.match(/^(?:host|x-forwarded-for|connection):.*/gim)).toEqual([
        expect.stringMatching(/^Host: web\.test\.?(?::\d*)?$/i),
        'X-Forwarded-For: 127.0.0.1',
      ]);
    const posts = requests.flatMap(({ head }) => /^POST \/(\d+)\/\1\/\1 /.exec(head)?.[1] ?? []);
    expect(new Set(posts).size).toBe(posts.length);
    expect(posts.length).toBeGreaterThan(rounds / 10);
  },
  isLongRun ? 600_000 : 60_000,
);
