import { once } from 'node:events';
import { startProgram } from '../../../../common/platform/programs.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';

/**
 * Resumes the containers when its input ends or its time is up, and then removes their markers. It
 * takes two clean rounds, because the dead daemon's request to pause may still be on its way. It
 * gives up after ten minutes, and the next daemon then finds the markers. It is text, so that it
 * runs the same from a checkout and from a bundle.
 */
const script = `
const [socketPath, limitMs, ...markers] = process.argv.slice(1);
const resume = (marker) => new Promise((resolve) => {
  const path = '/containers/' + require('node:path').basename(marker) + '/unpause';
  const request = require('node:http').request({ socketPath, path, method: 'POST', agent: false, timeout: 10000 });
  request.on('response', (response) => resolve(response.resume().statusCode !== 503));
  request.on('timeout', () => request.destroy()).on('error', () => resolve(false)).end();
});
const work = async () => {
  for (let round = 0, clean = 0; round < 600; round += 1) {
    if ((await Promise.all(markers.map(resume))).every(Boolean)) clean += 1;
    if (clean === 2) return markers.forEach((marker) => require('node:fs').rmSync(marker, { force: true }));
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
};
new Promise((resolve) => {
  setTimeout(resolve, Number(limitMs));
  process.stdin.on('close', resolve).on('end', resolve).resume();
}).then(work).finally(() => process.exit());
`;

/** A process that outlives the daemon in order to end a pause. */
export interface PauseWatchdog {
  /** The containers run again, so the process is not needed. */
  dismiss(): void;
  /** Lets the process resume the containers now. */
  trigger(): void;
}

/** @param markers one file for each container, named by its id */
export async function startPauseWatchdog(
  socketPath: string,
  limitMs: number,
  markers: readonly string[],
): Promise<PauseWatchdog> {
  const args = ['--input-type=commonjs', '-e', script, '--', socketPath, String(limitMs)];
  const child = startProgram(process.execPath, [...args, ...markers], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: {},
  });
  await once(child, 'spawn').catch((cause: unknown) => {
    throw new ShoalError('unavailable', 'cannot start the process that ends the pause', { cause });
  });
  child.unref();
  return { dismiss: () => void child.kill('SIGKILL'), trigger: () => void child.stdin.destroy() };
}
