/**
 * What compression and forward auth cost. With `SHOAL_BENCH_BEFORE`, the path of another checkout, a plain route is also compared with that
 * checkout's proxy. Results are in docs/development/benchmarks.md.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { newForwardAuth, newRouteGuards, newRouteRules } from '../../../proto/gen/specs.ts';
import { selfSigned } from '../../lib/worker/proxy-routes.ts';
import { cpuMicros, median } from '../cost.ts';
import { startBackend, startCaddy, startPages, startShoal } from './subjects.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const before = process.env['SHOAL_BENCH_BEFORE'];
const rounds = isFull ? 7 : 2;
const limitMs = 600_000;
const certificate = selfSigned('localhost');
const compressing = { fields: { rules: newRouteRules({ compress: true }) } };
const guides = join(import.meta.dirname, '../../../docs/guides');
/** 100 kB of prose and markup. */
const page = readdirSync(guides)
  .filter((name) => name.endsWith('.md'))
  .flatMap((name) => readFileSync(join(guides, name), 'utf8').split('\n\n'))
  .map((text, at) => `<div class="row"><p id="part-${at}">${text}</p></div>\n`)
  .join('')
  .slice(0, 100_000);

/** The CPU of each subject for a request, and the median of the first's over the second's in each round. */
async function compare(subjects, flags = ['-c32']) {
  const results = subjects.map(() => []);
  for (let round = -2; round < rounds; round += 1)
    for (const [at, { pid, port }] of subjects.entries()) {
      const spent = await cpuMicros(pid);
      const { stdout } = await promisify(execFile)('wrk', [
        '-t1',
        '-d1s',
        ...flags,
        `http://localhost:${port}/`,
      ]);
      expect(stdout).not.toMatch(/Non-2xx|Socket errors/);
      const requests = Number(/(\d+) requests in/.exec(stdout)[1]);
      const [, size, unit] = /([\d.]+)([KMG])B read/.exec(stdout);
      const bytes = (Number(size) * 1024 ** ('KMG'.indexOf(unit) + 1)) / requests;
      if (round >= 0)
        results[at].push({ micros: ((await cpuMicros(pid)) - spent) / requests, bytes });
    }
  const [first, second] = results;
  const ratio = median(first.map(({ micros }, round) => micros / second[round].micros));
  const [micros, bytes] = ['micros', 'bytes'].map((key) =>
    results.map((all) => Math.round(median(all.map((one) => one[key])))),
  );
  return {
    ratio,
    bytes,
    text: `${micros.join(' and ')} us (${ratio.toFixed(2)} x), ${bytes.join(' and ')} bytes`,
  };
}

async function open(port, path, coding) {
  const headers = { host: 'localhost', 'accept-encoding': coding };
  const sent = get({ host: '127.0.0.1', port, path, headers, agent: false });
  return (
    await once(
      sent.on('error', () => undefined),
      'response',
    )
  )[0];
}

it.each(['zstd', 'gzip'])(
  'compresses a page with %s for no more CPU than Caddy',
  async (coding) => {
    await using pages = await startPages(page);
    await using shoal = await startShoal(pages.port, certificate, compressing);
    await using caddy = await startCaddy(pages.port);
    const size = (await buffer(await open(shoal.port, '/', coding))).length;
    const { ratio, bytes, text } = await compare(
      [shoal, caddy],
      ['-c4', '-H', `Accept-Encoding: ${coding}`],
    );
    console.log(`${coding}, Shoal and Caddy: ${text}`);
    // A response that was skipped under load would be cheap and large.
    expect(bytes[0]).toBeLessThan(1.05 * size);
    expect(bytes[0]).toBeLessThan(1.1 * bytes[1]);
    expect(ratio).toBeLessThanOrEqual(isFull ? 1 : 2);
  },
  limitMs,
);

it.each(['zstd, gzip', 'br, gzip'])(
  'holds 500 slow downloads that accept %s in 200 MB',
  async (codings) => {
    await using pages = await startPages(page);
    await using shoal = await startShoal(pages.port, certificate, compressing);
    const downloads = [];
    while (downloads.length < 500) downloads.push(await open(shoal.port, '/large.html', codings));
    // The proxy rests once the buffers of all downloads are full.
    let spent = 0;
    const isResting = async () => -spent + (spent = await cpuMicros(shoal.pid)) < 20_000;
    await expect.poll(isResting, { timeout: 120_000, interval: 1000 }).toBe(true);
    const peakMb =
      Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${shoal.pid}/status`, 'utf8'))[1]) / 1000;
    const compressed = downloads.filter(({ headers }) => headers['content-encoding']).length;
    for (const one of downloads) one.destroy();
    console.log(
      `500 slow downloads (${codings}), ${compressed} compressed: at most ${peakMb.toFixed(0)} MB resident`,
    );
    expect(compressed).toBeGreaterThan(0);
    expect(peakMb).toBeLessThan(200);
  },
  limitMs,
);

it(
  'checks a request with forward auth for at most 2.5 times the CPU',
  async () => {
    await using backend = await startBackend();
    const { port } = backend;
    const headers = ['Remote-User', 'Remote-Email'];
    const forwardAuth = newForwardAuth({ service: 'localhost', port, path: '/check', headers });
    const fields = {
      guards: newRouteGuards({ forwardAuth }),
      rules: newRouteRules({ identityHeaders: headers }),
    };
    await using guarded = await startShoal(port, certificate, { fields });
    await using plain = await startShoal(port, certificate);
    const { ratio, text } = await compare([guarded, plain]);
    console.log(`with and without forward auth: ${text}`);
    expect(ratio).toBeLessThanOrEqual(isFull ? 2.5 : 4);
  },
  limitMs,
);

it.each(before ? [before] : [])(
  'serves a plain route for at most 3 percent more CPU than %s',
  async (checkout) => {
    const { bundleProgram: bundle } = await import(join(checkout, 'deploy/bundle/bundle.ts'));
    await using backend = await startBackend();
    await using now = await startShoal(backend.port, certificate);
    await using earlier = await startShoal(backend.port, certificate, { bundle });
    const { ratio, text } = await compare([now, earlier]);
    console.log(`a plain route, now and before: ${text}`);
    expect(ratio).toBeLessThanOrEqual(1.03);
  },
  limitMs,
);
