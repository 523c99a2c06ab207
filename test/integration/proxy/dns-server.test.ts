// The DNS server on real sockets. Clients and upstream servers are this test's own, on loopback; the machine's resolv.conf is never read.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import dnsPacket, { type DecodedPacket, type Packet } from 'dns-packet';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { NodeClock } from '../../../common/platform/clock.ts';
import { noDnsSettings } from '../../../common/pure/net/resolv-conf.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { NameTable } from '../../../worker/proxy/name-table.ts';
import { Forwarder } from '../../../worker/proxy/process/dns/forwarder.ts';
import { HostResolvers } from '../../../worker/proxy/process/dns/host-resolvers.ts';
import { parseQuery, maxDnsMessageBytes } from '../../../worker/proxy/process/dns/query.ts';
import { Responder } from '../../../worker/proxy/process/dns/responder.ts';
import { DnsServer } from '../../../worker/proxy/process/dns/server.ts';
import { readMessages, withLength } from '../../../worker/proxy/process/dns/tcp-messages.ts';
import { askTcp, askUdp, dataOf, ownLoopback, queryOf } from '../../lib/peers/dns-client.ts';
import { KeptLog } from '../../lib/fakes/kept-log.ts';
import {
  completeUpdate,
  localNode,
  localServiceOf,
  memberOf,
  serviceOf,
} from '../../lib/worker/network-state.ts';
import { freePort } from '../../lib/sockets.ts';
import { maxDnsForwardsPerClient } from '../../../worker/proxy/process/dns/forwarder.ts';

const first = '127.53.0.1';
const second = '127.53.0.2';
const third = '127.53.0.3';
const plain = '127.50.0.9';
const withNameservers = '127.50.0.8';
const internal = '127.52.0.9';
const tasks = Array.from({ length: 100 }, (_, slot) => `127.50.1.${slot}`);
const sets = [
  localServiceOf('plain', [plain]),
  localServiceOf('custom', [withNameservers], { nameservers: ['no-address', second, third] }),
  localServiceOf('locked', [internal]),
  serviceOf(
    'web',
    tasks.map((address, slot) => memberOf(`web.${slot}`, [address])),
    { vips: ['127.50.0.200'] },
  ),
  serviceOf('odd', [memberOf('x'.repeat(64), ['127.50.2.1'])]),
];

const codeOf = (response: DecodedPacket | undefined) => (response?.flags ?? -1) & 0xf;

function withEdns(udpPayloadSize: number, ednsVersion = 0): Packet {
  const opt = {
    type: 'OPT',
    name: '.',
    udpPayloadSize,
    ednsVersion,
    extendedRcode: 0,
    flags: 0,
    flag_do: false,
  } as const;
  return { additionals: [{ ...opt, options: [] }] };
}

/** Starts the DNS server with `first` as the host's only upstream resolver. */
async function startServer({ timeoutMs = 30_000, port = 0 } = {}) {
  const route = { host: ownLoopback, port: port || (await freePort()), from: plain };
  const upstreamPort = await freePort();
  const names = new NameTable();
  const log = new KeptLog();
  const forwarder = new Forwarder({
    resolvers: { addresses: () => [first] },
    port: upstreamPort,
    timeoutMs,
  });
  const responder = new Responder({ names, forwarder, random: seededRandom(1) });
  const server = new DnsServer({ names, responder, port: route.port, clock: new NodeClock(), log });
  onTestFinished(() => server[Symbol.asyncDispose]());
  names.apply(localNode, [completeUpdate(sets, route.host)]);
  await expect.poll(() => log.lines, { timeout: 15_000, interval: 5 }).not.toEqual([]);
  return { route, upstreamPort, responder, log };
}

/**
 * Starts an upstream DNS server that responds with its own address, or as `behaviour` says. Returns
 * the transports of its queries so far.
 */
async function startUpstream(
  host: string,
  port: number,
  behaviour: 'answer' | 'refuse' | 'silent' | 'forge first' = 'answer',
): Promise<string[]> {
  const seen: string[] = [];
  function responsesTo(message: Buffer, transport: string): Buffer[] {
    seen.push(transport);
    const { id = 0, questions = [] } = dnsPacket.decode(message);
    const answer = (data: string, more: Packet = {}) =>
      dnsPacket.encode({
        type: 'response',
        id,
        questions,
        answers: [{ type: 'A', name: 'x', data }],
        ...more,
      });
    if (behaviour === 'silent') return [];
    if (behaviour === 'refuse') return [answer(host, { flags: 5, answers: [] })];
    const forged = [
      answer('127.6.6.6', { id: id ^ 1 }),
      answer('127.6.6.6', { questions: [{ type: 'A', name: 'other' }] }),
      Buffer.of(1),
    ];
    return [...(behaviour === 'forge first' ? forged : []), answer(host)];
  }
  const udp = createSocket('udp4', (message, remote) => {
    for (const response of responsesTo(message, 'udp'))
      udp.send(response, remote.port, remote.address);
  });
  const tcp = createServer((socket) => {
    socket.on('error', () => undefined);
    void readMessages(socket)
      .next()
      .then(({ value }) => {
        if (value)
          for (const response of responsesTo(value, 'tcp')) socket.write(withLength(response));
      });
  });
  onTestFinished(() => {
    udp.close();
    tcp.close();
  });
  await Promise.all([
    once(udp.bind(port, host), 'listening'),
    once(tcp.listen(port, host), 'listening'),
  ]);
  return seen;
}

describe('answers from the cluster', () => {
  it('echo id and question, and only a VIP may be cached', async () => {
    const { route } = await startServer();
    expect(await askUdp(route, queryOf('wEb'))).toMatchObject({
      id: 4711,
      type: 'response',
      flag_rd: true,
      flag_ra: true,
      questions: [{ name: 'wEb' }],
      answers: [{ name: 'wEb', type: 'A', data: '127.50.0.200', ttl: 5 }],
    });
    expect((await askUdp(route, queryOf('web.7'))).answers).toMatchObject([
      { data: '127.50.1.7', ttl: 0 },
    ]);
    expect(dataOf(await askUdp(route, queryOf('7.1.50.127.in-addr.arpa', 'PTR')))).toEqual([
      'web.7.app_front',
    ]);
  });

  it('are repeated with the new id, and only to the same container', async () => {
    const { route } = await startServer();
    const answer = await askUdp(route, queryOf('web'));
    expect(await askUdp(route, queryOf('web', 'A', { id: 7 }))).toEqual({ ...answer, id: 7 });
    expect(await askUdp({ ...route, from: internal }, queryOf('web'))).toMatchObject({
      rcode: 'NXDOMAIN',
    });
  });

  it('are empty for other types, and for a name that DNS cannot represent', async () => {
    const { route } = await startServer();
    for (const query of [
      queryOf('web', 'AAAA'),
      queryOf('tasks.web', 'MX'),
      queryOf('1.2.50.127.in-addr.arpa', 'PTR'),
    ]) {
      expect(await askUdp(route, query)).toMatchObject({ rcode: 'NOERROR', answers: [] });
    }
  });

  it('are shuffled, truncated to what the client takes over UDP, and whole over TCP', async () => {
    const { route } = await startServer();
    const sizes = [];
    for (const more of [{}, withEdns(100), withEdns(4096)]) {
      const response = await askUdp(route, queryOf('tasks.web', 'A', more));
      sizes.push([response.flag_tc, response.answers?.length, response.additionals?.length]);
    }
    expect(sizes).toEqual([
      [true, 30, 0],
      [true, 29, 1],
      [true, 74, 1],
    ]);
    const [one, two] = await askTcp(route, queryOf('tasks.web'), queryOf('tasks.web'));
    expect(one?.flag_tc).toBe(false);
    expect(new Set(dataOf(one))).toEqual(new Set(tasks));
    expect(new Set(dataOf(two))).toEqual(new Set(tasks));
    expect(dataOf(one)).not.toEqual(dataOf(two));
  });

  it('are BADVERS for an unknown version of EDNS', async () => {
    const { route } = await startServer();
    expect(await askUdp(route, queryOf('web', 'A', withEdns(512, 1)))).toMatchObject({
      answers: [],
      additionals: [{ extendedRcode: 1, ednsVersion: 0 }],
    });
  });

  it('begin as soon as the port can be bound', async () => {
    const port = await freePort();
    const rival = createServer().listen(port, ownLoopback);
    await once(rival, 'listening');
    const { route, log } = await startServer({ port });
    rival.close();
    await expect
      .poll(() => log.lines.map(({ level }) => level), { timeout: 15_000 })
      .toEqual(['warn', 'info']);
    expect(dataOf(await askUdp(route, queryOf('web')))).toEqual(['127.50.0.200']);
  });
});

describe('other names', () => {
  it('go to the host’s resolver over the client’s transport, except from internal networks', async () => {
    const { route, upstreamPort } = await startServer();
    const seen = await startUpstream(first, upstreamPort);
    const query = queryOf('example.test');
    expect(await askUdp(route, query)).toMatchObject({ id: 4711, answers: [{ data: first }] });
    expect(await askTcp(route, query)).toMatchObject([{ id: 4711, answers: [{ data: first }] }]);
    expect(await askUdp({ ...route, from: internal }, query)).toMatchObject({ rcode: 'NXDOMAIN' });
    expect(seen).toEqual(['udp', 'tcp']);
  });

  it.each(['refuse', 'silent', 'closed'] as const)(
    'go to the container’s next name server after one of kind %s',
    async (kind) => {
      const { route, upstreamPort } = await startServer({ timeoutMs: 3_000 });
      if (kind !== 'closed') await startUpstream(second, upstreamPort, kind);
      await startUpstream(third, upstreamPort, 'forge first');
      expect(
        dataOf(await askUdp({ ...route, from: withNameservers }, queryOf('example.test'))),
      ).toEqual([third]);
    },
  );

  it('fail when no server responds in time, and at once beyond the container’s share', async () => {
    const { route, upstreamPort, responder } = await startServer({ timeoutMs: 300 });
    const query = queryOf('example.test');
    expect(codeOf((await askTcp(route, query))[0])).toBe(2);
    await startUpstream(first, upstreamPort, 'silent');
    const ask = async (source: string) =>
      dnsPacket.decode((await responder.respond(query, source, 'udp')) ?? Buffer.of());
    const pending = Array.from({ length: maxDnsForwardsPerClient }, () => ask(plain));
    expect(codeOf(await ask(plain))).toBe(2);
    expect(responder.stats().failed).toBe(2);
    expect(new Set((await Promise.all(pending)).map((response) => codeOf(response)))).toEqual(
      new Set([2]),
    );
  });

  it('follow resolv.conf as people save it, also while it is replaced', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'shoal-dns-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const path = join(directory, 'resolv.conf');
    let nowMs = 0;
    const engine = { find: () => undefined, dns: noDnsSettings };
    const resolvers = new HostResolvers(path, { nowMs: () => (nowMs += 1_000) }, engine);
    await writeFile(
      path,
      `\uFEFFnameserver ${first}\r\n# nameserver ${third}\r\nsearch x\r\n\r\n  nameserver\t::1 # local\r\n`,
    );
    expect(resolvers.addresses()).toEqual([first, '::1']);
    await rm(path);
    expect(resolvers.addresses()).toEqual([first, '::1']);
    await writeFile(path, `nameserver ${second}`);
    expect(resolvers.addresses()).toEqual([second]);
  });
});

describe('bad input', () => {
  it('from a source that is no local container gets no response', async () => {
    const { route, responder } = await startServer();
    const stranger = { ...route, from: '127.50.1.7' };
    await expect(askUdp(stranger, queryOf('web'), 200)).rejects.toMatchObject({
      name: 'AbortError',
    });
    expect(await askTcp(stranger, queryOf('web')).catch(() => [])).toEqual([]);
    expect(responder.stats()).toMatchObject({ answered: 0, dropped: 1 });
  });

  it('is dropped, and the next query is answered', async () => {
    const { route, responder } = await startServer();
    const good = queryOf('web');
    const bad = [
      Buffer.of(),
      good.subarray(0, -1),
      queryOf('web', 'A', { type: 'response' }),
      queryOf('web', 'A', { flags: 5 << 11 }),
      queryOf('web', 'A', { questions: [] }),
      queryOf('web', 'A', withEdns(512)).subarray(0, -3),
      Buffer.concat([good.subarray(0, 12), Buffer.of(0xc0, 12, 0, 1, 0, 1)]),
      Buffer.concat([good, Buffer.alloc(maxDnsMessageBytes)]),
    ];
    expect((await askUdp(route, [...bad, queryOf('web', 'A', { id: 1 })])).id).toBe(1);
    expect(responder.stats()).toMatchObject({ answered: 1, dropped: bad.length });
    expect(await askTcp(route, good, good.subarray(0, -1))).toHaveLength(1);
  });

  it('never throws, and whatever is answered gets a well-formed response to its question', async () => {
    const names = new NameTable();
    names.apply(localNode, [completeUpdate(sets)]);
    const forwarder = { forward: () => Promise.resolve(undefined) };
    const responder = new Responder({ names, forwarder, random: seededRandom(1) });
    const valid = fc.constantFrom(
      queryOf('tasks.web'),
      queryOf('web', 'A', withEdns(900)),
      queryOf('7.1.50.127.in-addr.arpa', 'PTR'),
    );
    const edits = fc.array(fc.tuple(fc.nat(60), fc.nat(255)), { maxLength: 3 });
    const damaged = fc.tuple(valid, edits, fc.nat(120)).map(([query, changes, length]) => {
      const message = Buffer.from(query);
      for (const [offset, byte] of changes) message[offset % message.length] = byte;
      return message.subarray(0, length);
    });
    const noise = fc.uint8Array({ maxLength: 80 }).map((bytes) => Buffer.from(bytes));
    await fc.assert(
      fc.property(fc.oneof(damaged, damaged, noise), async (message) => {
        const response = await responder.respond(message, plain, 'udp');
        expect(response === undefined).toBe(parseQuery(message) === undefined);
        if (response === undefined) return;
        const { id, questions } = dnsPacket.decode(message);
        expect(dnsPacket.decode(response)).toMatchObject({ type: 'response', id, questions });
        expect(response.length).toBeLessThanOrEqual(maxDnsMessageBytes);
      }),
      { numRuns: 3_000, seed: 1 },
    );
    const { answered, failed, dropped } = responder.stats();
    expect(Math.min(answered, failed, dropped)).toBeGreaterThan(50);
  });
});
