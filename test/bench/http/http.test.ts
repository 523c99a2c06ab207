/**
 * CPU per request and latency of an HTTP route beside HAProxy and Traefik, and the memory of idle connections.
 *
 * `wrk` loads the proxies in turns, and the median of the rounds is reported. Only a proxy's own CPU counts. `SHOAL_BENCH=full` measures more.
 * Results are in docs/development/benchmarks.md.
 */
import {
  idleTlsSlack,
  maxIdleTlsConnections,
} from '../../../worker/proxy/process/http/idle-tls.ts';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createConnection, type Socket } from 'node:net';
import { connect, createSecureContext } from 'node:tls';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { selfSigned } from '../../lib/worker/proxy-routes.ts';
import { cpuMicros, median } from '../cost.ts';
import {
  startBackend,
  startHaproxy,
  startShoal,
  startTraefik,
  type HttpSubject,
} from './subjects.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const rounds = isFull ? 5 : 2;
const seconds = isFull ? 3 : 1;
const idleConnections = isFull ? 10_000 : 1_000;
const limitMs = 600_000;
/**
 * Minimum ratio of HAProxy's CPU time per request to that of Shoal's proxy. A short run, before the
 * JIT has warmed up, only catches gross regressions.
 */
const ratioMin = isFull ? 0.6 : 0.15;
const schemes = ['http', 'https'] as const;
const certificate = selfSigned('localhost');

type Scheme = (typeof schemes)[number];

interface Round {
  readonly cpuMicros: number;
  readonly requests: number;
  readonly p99Ms: number;
  readonly perSecond: number;
}

it.each(schemes)(
  'serves %s requests for a bounded multiple of the CPU of HAProxy, and less than Traefik',
  async (scheme) => {
    await using backend = await startBackend();
    await using haproxy = await startHaproxy(backend.port, certificate);
    await using shoal = await startShoal(backend.port, certificate);
    await using traefik = await startTraefik(backend.port, certificate);
    const subjects = [haproxy, shoal, traefik];
    const results = new Map<HttpSubject, Round[]>(subjects.map((subject) => [subject, []]));
    for (const subject of [...subjects, shoal]) await wrk(subject, scheme);
    for (let round = 0; round < rounds; round += 1) {
      for (const subject of subjects) results.get(subject)?.push(await measure(subject, scheme));
    }
    const of = (subject: HttpSubject, key: keyof Round) =>
      results.get(subject)?.map((round) => round[key]) ?? [];
    // Whatever slows the machine for a while slows a whole round, so ratios are taken within rounds.
    const ratio = (over: HttpSubject, under: HttpSubject, key: keyof Round) =>
      median(of(over, key).map((value, round) => value / (of(under, key)[round] ?? Number.NaN)));
    const lines = subjects.map((one) => {
      const cpu = `${median(of(one, 'cpuMicros')).toFixed(1)} us (HAProxy / this ${ratio(haproxy, one, 'cpuMicros').toFixed(2)})`;
      const p99 = `${median(of(one, 'p99Ms')).toFixed(1)} ms (this / HAProxy ${ratio(one, haproxy, 'p99Ms').toFixed(2)})`;
      return `${scheme} ${one.name}: CPU ${cpu}, p99 ${p99}, ${median(of(one, 'perSecond')).toFixed(0)}/s`;
    });
    console.log(lines.join('\n'));
    const served = of(shoal, 'requests').reduce((sum, count) => sum + count);
    await expect.poll(shoal.reported, { timeout: 5_000 }).toBeGreaterThanOrEqual(served);
    expect(ratio(haproxy, shoal, 'cpuMicros')).toBeGreaterThan(ratioMin);
    expect(ratio(traefik, shoal, 'cpuMicros')).toBeGreaterThan(isFull ? 1 : 0.5);
  },
  limitMs,
);

it.each(schemes)(
  'holds idle %s connections in bounded memory',
  async (scheme) => {
    await using backend = await startBackend();
    await using shoal = await startShoal(backend.port, certificate);
    const sockets: Socket[] = [];
    const secureContext = createSecureContext({ ca: certificate.chainPem });
    const open = async () => {
      const socket =
        scheme === 'http'
          ? createConnection({ host: '127.0.0.1', port: shoal.port })
          : connect({
              host: '127.0.0.1',
              port: shoal.tlsPort,
              servername: 'localhost',
              secureContext,
            });
      sockets.push(socket);
      socket.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
      expect(String(await once(socket, 'data'))).toMatch(/^HTTP\/1.1 200/);
    };
    while (sockets.length < idleConnections) await Promise.all(Array.from({ length: 50 }, open));
    const status = await readFile(`/proc/${shoal.pid}/status`, 'utf8');
    const residentMb = Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1]) / 1000;
    const stillOpen = sockets.filter((socket) => !socket.destroyed).length;
    const isNewestOpen = sockets.slice(-1000).every((socket) => !socket.destroyed);
    for (const socket of sockets) socket.destroy();
    console.log(`${stillOpen} idle ${scheme} connections: ${residentMb.toFixed(0)} MB resident`);
    const kept =
      scheme === 'http' ? idleConnections : Math.min(idleConnections, maxIdleTlsConnections);
    expect(stillOpen).toBeGreaterThanOrEqual(kept);
    expect(stillOpen).toBeLessThanOrEqual(kept + 2 * idleTlsSlack);
    expect(isNewestOpen).toBe(true);
    expect(residentMb).toBeLessThan(scheme === 'http' ? 150 : 300);
  },
  limitMs,
);

async function measure(subject: HttpSubject, scheme: Scheme): Promise<Round> {
  const before = await cpuMicros(subject.pid);
  const report = await wrk(subject, scheme);
  const spent = (await cpuMicros(subject.pid)) - before;
  expect(report).not.toMatch(/Non-2xx|Socket errors/);
  const [, p99, unit] = /99%\s+([\d.]+)(us|ms|s)/.exec(report) ?? [];
  const requests = Number(/(\d+) requests in/.exec(report)?.[1]);
  return {
    cpuMicros: spent / requests,
    requests,
    p99Ms: Number(p99) * (unit === 'us' ? 0.001 : unit === 's' ? 1000 : 1),
    perSecond: Number(/Requests\/sec:\s+([\d.]+)/.exec(report)?.[1]),
  };
}

async function wrk({ port, tlsPort }: HttpSubject, scheme: Scheme): Promise<string> {
  const url = `${scheme}://localhost:${scheme === 'http' ? port : tlsPort}/`;
  return (await promisify(execFile)('wrk', ['-t1', '-c32', `-d${seconds}s`, '--latency', url]))
    .stdout;
}
