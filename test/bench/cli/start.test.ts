/**
 * Measures how long a command of the installed client takes, against `node -e 0` and against a bare
 * request, in the same run. The target is at most twice `node -e 0`, plus the request. Only a gross
 * regression fails the test; `SHOAL_BENCH=full` enforces the target.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { serviceJson } from '../../lib/cli/cli-objects.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { installClient } from './install.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const rounds = isFull ? 60 : 12;

/**
 * The baseline: a script that sends the command's request with plain Node.js and prints the
 * response.
 */
const request = `
const { request } = process.getBuiltinModule('node:http');
const options = { socketPath: process.argv[2], path: '/services?status=true', servername: '' };
request(options, (answer) => answer.pipe(process.stdout)).end();
`;

async function timeRun(file: string, args: readonly string[], daemon: FakeDaemon): Promise<number> {
  const start = performance.now();
  const env = { PATH: '/usr/bin:/bin', HOME: daemon.folder, SHOAL_HOST: daemon.host };
  const child = spawn(file, [...args], { env, stdio: ['ignore', 'ignore', 'inherit'] });
  await once(child, 'close');
  expect(child.exitCode).toBe(0);
  return performance.now() - start;
}

/** The minimum time, because other load on the machine can only make a run longer. */
function shortest(times: readonly number[]): number {
  return Math.min(...times);
}

test('a verb takes at most twice the time of node -e 0, and that of its request', async () => {
  await using daemon = await FakeDaemon.start();
  daemon.answer('GET /services', { json: [serviceJson({ id: 's1', name: 'web' })] });
  const shoal = await installClient(daemon.folder);
  const requestFile = join(daemon.folder, 'request.cjs');
  await writeFile(requestFile, request);
  const programs = {
    nothing: [process.execPath, ['-e', '0']],
    request: [process.execPath, [requestFile, daemon.socketPath]],
    verb: [shoal, ['service', 'ls']],
  } as const;
  const times = { nothing: [] as number[], request: [] as number[], verb: [] as number[] };
  // Alternate the commands, so that other load affects all of them equally.
  for (let round = 0; round < rounds; round += 1) {
    for (const name of ['nothing', 'request', 'verb'] as const) {
      const [file, args] = programs[name];
      times[name].push(await timeRun(file, args, daemon));
    }
  }
  const nothingMs = shortest(times.nothing);
  const requestMs = Math.max(0, shortest(times.request) - nothingMs);
  const verbMs = shortest(times.verb);
  const aimMs = 2 * nothingMs + requestMs;
  const ms = (time: number): string => `${time.toFixed(1)} ms`;
  console.log(
    `cli start: shoal service ls ${ms(verbMs)}, node -e 0 ${ms(nothingMs)} (ratio ${(verbMs / nothingMs).toFixed(2)}), ` +
      `its request ${ms(requestMs)}; aim ${ms(aimMs)}, reached by ${(verbMs / aimMs).toFixed(2)}`,
  );
  expect(verbMs).toBeLessThan(aimMs * (isFull ? 1 : 1.5));
});
