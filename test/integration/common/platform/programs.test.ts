// Shows how each way of running a program reports output, exit codes and failed starts.
import { expect, test } from 'vitest';
import { outputOrNothing, runProgram, startProgram } from '../../../../common/platform/programs.ts';

const missing = '/nonexistent/program';

test('a failure carries the exit code and both outputs', async () => {
  const run = runProgram('sh', ['-c', 'cat; echo bad >&2; exit 3'], { input: 'in\n' });
  await expect(run).rejects.toMatchObject({ code: 3, stdout: 'in\n', stderr: 'bad\n' });
  expect(outputOrNothing('sh', ['-c', 'echo partial; exit 3'])).toBeUndefined();
});

test('a missing program is reported, and nothing waits for it', async () => {
  await expect(runProgram(missing, [])).rejects.toMatchObject({ code: 'ENOENT' });
  await expect(runProgram(missing, [], { input: 'in' })).rejects.toMatchObject({ code: 'ENOENT' });
  expect(outputOrNothing(missing, [])).toBeUndefined();
  const child = startProgram(missing, []);
  expect(await child.ended).toMatchObject({ code: 'ENOENT' });
  expect(await child.closed).not.toBe(0);
});

test.for([1, 20_000])('a program can open its input as /dev/stdin (%i)', async (times) => {
  const input = ' $HOME `id` $(id) \\\nEND\n\té "\'\n'.repeat(times);
  expect((await runProgram('cat', ['/dev/stdin'], { input })).stdout).toBe(input);
});

test('a program with input is the child itself, which a timeout would kill', async () => {
  const { stdout } = await runProgram('sh', ['-c', 'echo $PPID'], { input: 'in' });
  expect(Number(stdout)).toBe(process.pid);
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
