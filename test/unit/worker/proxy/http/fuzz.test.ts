// Fuzzes HTTP/1.1 through the whole proxy: clients and tasks send mutated messages in random pieces, and tasks close connections at random.
import { expect, it } from 'vitest';
import { seededRandom, type Random } from '../../../../../common/pure/random.ts';
import { httpStreamIdleMs } from '../../../../../worker/proxy/http/exchange.ts';
import { httpStallMs } from '../../../../../worker/proxy/limits.ts';
import { isLongRun } from '../../../../lib/long-run.ts';
import type { StreamPeer } from '../../../../lib/peers/stream-peer.ts';
import { mutate, oneOf, readStrictly, seed } from '../../../../lib/worker/http-fuzz.ts';
import { head, never, ok, Stage } from './stage.ts';

const rounds = isLongRun ? 20_000 : 1_000;
const chunkedBody = 'Transfer-Encoding: chunked\r\n\r\n5;a="b"\r\nhello\r\n0\r\nSum: 1\r\n\r\n';
const responses = [
  ok,
  `HTTP/1.1 200 OK\r\n${chunkedBody}`,
  `HTTP/1.1 100 Go\r\n\r\n${ok}`,
  'HTTP/1.0 200 OK\nA: b\n\nok',
];

/** Returns a request that carries `id` three times, so that a mutation cannot turn it into another request. */
function requestOf(id: number, random: Random): string {
  const path = `/${id}/${id}/${id}`;
  const request = oneOf(
    [
      head(`GET http://web.test${path}`, 'X-Forwarded-For: forged'),
      `${head(`POST ${path}`, 'Content-Length: 5')}hello`,
      `${head(`POST ${path}`, 'Content-Length: 5').replaceAll('\r', '')}hello`,
      head(`POST ${path}`).slice(0, -2) + chunkedBody,
    ],
    random,
  );
  return random.below(2) === 0 ? request : mutate(request, random);
}

/** `StreamPeer` speaks UTF-8, in which only ASCII text has one byte for each character. */
function ascii(text: string): string {
  return text.replaceAll(/[\x80-\xff]/g, '~');
}

function answer(task: StreamPeer, random: Random): void {
  const response = oneOf(responses, random);
  const fate = random.below(8);
  if (fate > 0) task.say(fate < 4 ? ascii(mutate(response, random)) : response);
  if (fate >= 2 && !response.startsWith('HTTP/1.0')) return;
  task.onData = undefined;
  task.stream.end();
}

it(
  `sends only plain messages, delivers no POST twice and leaks nothing (seed ${seed})`,
  async () => {
    const random = seededRandom(seed);
    await using stage = await Stage.start(2);
    stage.answer = ({ peer }) => {
      peer.onEnd = () => peer.stream.end();
      answer(peer, random);
    };
    const clients: StreamPeer[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const client = await stage.send('');
      const text = ascii(requestOf(2 * round, random) + requestOf(2 * round + 1, random));
      const cut = random.below(text.length);
      await stage.say(client, text.slice(0, cut));
      await stage.say(client, text.slice(cut));
      client.stream.end();
      clients.push(client);
    }
    await stage.clock.advance(httpStreamIdleMs + 2 * httpStallMs);

    const connections = new Set(stage.arrivals.map(({ peer }) => peer));
    const requests = [...connections].flatMap(({ text }) => readStrictly(text));
    for (const request of requests)
      expect(request.head.match(/^(?:host|x-forwarded-for):.*/gim)).toEqual([
        expect.stringMatching(/^Host: web\.test\.?(?::\d*)?$/i),
        'X-Forwarded-For: 192.168.0.9',
      ]);
    const posts = requests.flatMap((one) => /^POST \/(\d+)\/\1\/\1 /.exec(one.head)?.[1] ?? []);
    expect(new Set(posts).size).toBe(posts.length);
    expect(posts.length).toBeGreaterThan(rounds / 2);
    const received = clients.flatMap(({ text }) => readStrictly(text));
    expect(received.filter(({ body }) => body === 'hello').length).toBeGreaterThan(rounds / 10);
    expect([stage.network.openStreams, (await stage.proxy.stats(never)).tasks]).toEqual([0, []]);
  },
  isLongRun ? 600_000 : 30_000,
);
