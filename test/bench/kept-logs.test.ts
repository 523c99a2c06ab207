// Compares a real daemon's search of its kept logs with zstdgrep on the same text.
import { execFileSync } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { NodeClock } from '../../common/platform/clock.ts';
import { NodeDisk } from '../../common/platform/disk.ts';
import { seededRandom } from '../../common/pure/random.ts';
import { MemberDaemon } from '../integration/node/lib/member-daemon.ts';
import { keptLogsRig } from '../lib/worker/kept-logs-rig.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const [tasks, rounds] = isFull ? [34, 5] : [2, 1];
const taskBytes = 30e6;
const wanted = 'connection refused';

/** An access log. One line in 50 is not ASCII, and one in 20,000 matches. */
function* logOf(task: number, written: (text: string) => void) {
  const random = seededRandom(task + 1);
  for (let bytes = 0, row = 0; bytes < taskBytes;) {
    const texts = Array.from({ length: 500 }, () => {
      const id = random.u32().toString(16);
      const number = random.u32();
      const end =
        ++row % 20_000 === 0 ? 'Connection refused' : row % 50 === 0 ? 'Zoë → cart' : 'ok';
      return `INFO 10.0.${number % 256}.${number % 251} GET /api/orders/${number % 99_991} 200 request=${id} took=${number % 977}ms "Mozilla/5.0 (X11; Linux)" ${end}\n`;
    });
    const timestamp = new Date(1.7e12 + task * 1e6 + row).toISOString().replace('Z', '000000Z');
    const lines = texts.map((text) => ({
      source: 'stdout',
      timestamp,
      details: '',
      text: Buffer.from(text),
    }));
    for (const { text } of lines) bytes += text.length;
    written(texts.join(''));
    yield lines;
  }
}

const median = (values: number[]) =>
  values.toSorted((one, other) => one - other)[values.length >> 1];

test('a search of the kept logs', async () => {
  await using daemon = await MemberDaemon.start('one', '127.0.0.137:24937');
  await daemon.init();
  await daemon.end('SIGTERM');
  const plain = createWriteStream(join(daemon.directory, 'plain'));
  const rig = keptLogsRig(new NodeDisk(), new NodeClock(), join(daemon.dataRoot, 'worker'));
  for (let task = 0; task < tasks; task++)
    await rig.keep(`task${task}`, () => logOf(task, (text) => void plain.write(text)));
  await finished(plain.end());
  execFileSync('zstd', ['-q', '--rm', plain.path]);
  await daemon.start();
  const search = (query: string) => daemon.ask('GET', `/shoal/stacks/shop/logs/search?${query}`);
  await daemon.until('the logs are listed', async () => (await search('until=1')).status === 200);
  const megabytes = async () =>
    Number(/VmRSS:\s*(\d+)/.exec(await readFile(`/proc/${daemon.pid}/status`, 'utf8'))[1]) / 1024;
  const timed = async (times: number[], work) => {
    const startMs = performance.now();
    const result = await work();
    times.push(Math.round(performance.now() - startMs));
    return result;
  };
  const before = await megabytes();
  const own = [];
  const baseline = [];
  const pings = [];
  const peaks = [];
  for (let round = 0; round < rounds; round++) {
    const grep = () =>
      execFileSync('zstdgrep', ['-i', '-F', wanted, join(daemon.directory, 'plain.zst')], {
        env: { ...process.env, LC_ALL: 'C.UTF-8' },
      });
    const matches = String(await timed(baseline, grep)).split('\n').length - 1;
    const state = { isOver: false };
    const found = timed(own, () => search(`grep=${encodeURIComponent(wanted)}`)).finally(
      () => (state.isOver = true),
    );
    for (peaks[round] = 0; !state.isOver; await sleep(100)) {
      expect((await timed(pings, () => daemon.nodes())).get('one').Status.State).toBe('ready');
      peaks[round] = Math.max(peaks[round], Math.round(await megabytes()));
    }
    expect((await found).json).toMatchObject({ Matches: matches, TimedOut: false, Missing: [] });
  }
  const { bytes } = await rig.logArchive.measure({ holds: async () => true });
  const ratio = (median(own) / median(baseline)).toFixed(2);
  console.log(
    JSON.stringify({
      textBytes: plain.bytesWritten,
      bytes,
      own,
      baseline,
      ratio,
      before,
      peaks,
      slowestRequestMs: Math.max(...pings),
    }),
  );
  await daemon.ask('POST', '/swarm/leave?force=1');
}, 600_000);
