import { once } from 'node:events';
import { startProgram } from '../../../common/platform/programs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { Freezer } from './cgroup-freezer.ts';

/**
 * Resumes the containers when its input ends or its time is up, and removes their markers. It thaws
 * a cgroup itself if the engine is late. runc refuses to resume a thawed container, which would stay
 * "paused" and unchecked, so that one is frozen again for a second request. It takes two clean
 * rounds, because a request to pause may still be on its way. It fails after ten minutes. It is
 * text, so that it runs the same from a checkout and from a bundle.
 */
const script = `
const fs = require('node:fs');
const [socketPath, limitMs, containers] = JSON.parse(process.argv[1]);
const sleep = require('node:timers/promises').setTimeout;
const send = (method, path) => new Promise((resolve, reject) => {
  const request = require('node:http').request({ socketPath, path, method, agent: false, timeout: 30000 }, resolve);
  request.on('timeout', () => request.destroy()).on('error', reject).end();
});
const resume = async ([marker, file, thaw, freeze]) => {
  const path = '/containers/' + require('node:path').basename(marker) + '/unpause';
  const set = (word) => { try { fs.writeFileSync(file, word); } catch {} };
  const isFreezing = () => { try { return fs.readFileSync(file).includes('FREEZING'); } catch {} };
  const refreeze = async () => {
    for (let round = 1; round <= 8; round += 1, set(thaw), await sleep(10)) {
      set(freeze);
      await sleep(25 * round);
      if (!isFreezing()) return;
    }
  };
  const unpause = (graceMs) => {
    const timer = setInterval(set, graceMs, thaw);
    return send('HEAD', '/_ping').then((ping) => send('POST', '/v' + ping.resume().headers['api-version'] + path)).then(async (response) => {
      const text = (await response.toArray()).join('');
      return [204, 404, 409].includes(response.statusCode) || text.includes('is not paused') ? 'resumed' : text;
    }).catch(() => '').finally(() => { clearInterval(timer); set(thaw); });
  };
  for (let round = 1, clean = 0, endS = process.uptime() + 600; process.uptime() < endS; round += 1) {
    let answer = await unpause(500);
    if (answer.includes('not paused')) { await refreeze(); answer = await unpause(Math.min(round * 2000, 10000)); }
    if (answer === 'resumed' && ++clean === 2) return fs.promises.rm(marker).catch(() => {});
    await sleep(1000);
  }
  process.exitCode = 1;
};
new Promise((resolve) => {
  setTimeout(resolve, limitMs);
  process.stdin.on('close', resolve).on('end', resolve).resume();
}).then(() => Promise.all(containers.map(resume))).then(() => process.exit());
`;

export interface PausedContainer {
  readonly id: string;
  /** The path of a file that is named by the id. */
  readonly marker: string;
  freezer: Freezer | undefined;
}

/** A process that outlives the daemon in order to end a pause. */
export interface PauseWatchdog {
  /** The containers run again, so the process is not needed. */
  dismiss(): void;
  /** Resolves with 0 once the engine has resumed them all. */
  readonly closed: Promise<number | undefined>;
}

export async function startPauseWatchdog(
  socketPath: string,
  limitMs: number,
  containers: readonly PausedContainer[],
): Promise<PauseWatchdog> {
  const files = containers.map(({ marker, freezer }) => [marker, ...(freezer?.control ?? [])]);
  const job = JSON.stringify([socketPath, limitMs, files]);
  const child = startProgram(process.execPath, ['--input-type=commonjs', '-e', script, job], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: {},
  });
  await once(child, 'spawn').catch((cause: unknown) => {
    throw new ShoalError('unavailable', 'cannot start the process that ends the pause', { cause });
  });
  child.unref();
  return { dismiss: () => void child.kill('SIGKILL'), closed: child.closed };
}
