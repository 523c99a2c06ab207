// Shows how each way of running a program reports output, exit codes and failed starts.
import { expect, test } from 'vitest';
import { outputOrNothing, runProgram, startProgram } from '../../../../common/platform/programs.ts';

const missing = '/nonexistent/program';

test('a failure carries the exit code and both outputs', async () => {
  const run = runProgram('sh', ['-c', 'cat; echo bad >&2; exit 3'], { input: 'in' });
  await expect(run).rejects.toMatchObject({ code: 3, stdout: 'in', stderr: 'bad\n' });
  expect(outputOrNothing('sh', ['-c', 'echo partial; exit 3'])).toBeUndefined();
});

test('a missing program is reported, and nothing waits for it', async () => {
  await expect(runProgram(missing, [])).rejects.toMatchObject({ code: 'ENOENT' });
  expect(outputOrNothing(missing, [])).toBeUndefined();
  const child = startProgram(missing, []);
  expect(await child.ended).toMatchObject({ code: 'ENOENT' });
  expect(await child.closed).not.toBe(0);
});

test('a program may exit without reading its input', async () => {
  const input = 'x'.repeat(1 << 22);
  expect((await runProgram('echo', ['$HOME'], { input })).stdout).toBe('$HOME\n');
  const child = startProgram('true', []);
  child.stdin.end(input);
  expect(await child.ended).toBe(0);
});

test('an abort sends the chosen signal', async () => {
  const stop = new AbortController();
  const child = startProgram('sleep', ['60'], { signal: stop.signal, killSignal: 'SIGKILL' });
  stop.abort();
  expect(await child.ended).toMatchObject({ name: 'AbortError' });
  expect(await child.closed).toBeUndefined();
  expect(child.signalCode).toBe('SIGKILL');
});
