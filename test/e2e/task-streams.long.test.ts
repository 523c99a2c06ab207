/** Large, stalled and broken streams between the managers n1 and n2 and tasks on the worker n3. */
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { clientEnvironment, runLine, startShellService } from './lib/shell-service.ts';
import { Typed } from './lib/typed.ts';

let bed: Testbed;
const on = (number: number, line: string) => runLine(bed.host(number), line);
const typed = (number: number, line: string) =>
  new Typed(['sh', '-c', line], clientEnvironment(bed.host(number)));

async function residentMegabytes({ node }: Host) {
  const status = await readFile(`/proc/${node.pid}/status`, 'utf8');
  return Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1024;
}

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 3 });
  await Swarm.form(shoalSwarm, bed.hosts.slice(0, 2), bed.hosts.slice(2));
  await startShellService(bed.host(1), bed.host(3), 'web');
  await startShellService(bed.host(1), bed.host(1), 'agent', '--mode', 'global');
});

afterAll(async () => {
  await bed?.[Symbol.asyncDispose]();
});

test.for([1, 2])('docker cp on n%i moves 100 MB in both directions', async (number) => {
  const line =
    'head -c 100000000 /dev/urandom >big; docker cp big web.1:/; docker cp web.1:/big back; cmp big back';
  expect(await on(number, line)).toMatchObject({ code: 0 });
});

test('a copy that the engine refuses early ends with its reason', async () => {
  const upload =
    'curl -s --unix-socket shoal.sock -T - http://x/containers/web.1/archive?path=/none';
  expect((await on(1, `head -c 50000000 /dev/zero | ${upload}`)).stdout).toContain('/none');
  expect((await on(1, 'docker cp web.1:/none x')).stderr).toMatch(
    /No such container:path|Could not find the file/,
  );
  expect((await on(1, 'docker exec web.1 none')).code).toBeGreaterThanOrEqual(126);
});

test("a manager's own task is reached by node name and by id, and both are in the timeline", async () => {
  const line =
    'docker exec agent.n1 echo a; docker exec $(docker ps -q) ls -d /; docker cp $(docker ps -q):/bin/sh .';
  expect(await on(1, line)).toMatchObject({ code: 0, stdout: 'a\n/' });
  expect(await on(2, "shoal exec -e A=b agent sh -c 'echo $A'")).toMatchObject({
    code: 0,
    stdout: 'b',
  });
  expect((await on(2, 'shoal timeline agent')).stdout).toMatch(
    /asked to run echo in task agent.n1\n.*asked to run ls in task agent.n1\n.*asked to copy \/bin\/sh from task agent.n1/,
  );
});

test('a client that sends no Upgrade header gets the raw stream', async () => {
  const options = { Cmd: ['echo', 'old'], AttachStdout: true };
  const { Id } = JSON.parse(
    (await bed.host(1).api('POST', '/containers/web.1/exec', options)).text,
  );
  const start = `curl -s --unix-socket shoal.sock -H Content-Type:application/json -d {} http://x/exec/${Id}/start`;
  expect((await on(2, start)).stdout).toBe('\u0001\0\0\0\0\0\0\u0004old');
});

test('stalled readers cost bounded memory, outlast the silence limit and leave the node ready', async () => {
  const before = await Promise.all(bed.hosts.map(residentMegabytes));
  const line = `docker exec web.1 sh -c 'head -c 500000000 /dev/zero' | (sleep 12; wc -c)`;
  await using first = typed(1, line);
  await using second = typed(2, line);
  await sleep(10_000);
  const during = await Promise.all(bed.hosts.map(residentMegabytes));
  for (const [index, megabytes] of during.entries())
    expect(megabytes - before[index]).toBeLessThan(60);
  expect((await on(1, 'docker node inspect -f {{.Status.State}} n3')).stdout).toBe('ready');
  await Promise.all([first.exit(), second.exit()]);
  expect([first.stdout, second.stdout]).toEqual(['500000000\n', '500000000\n']);
});

test('a node that falls silent midway ends every stream with an error that names it', async () => {
  await using exec = typed(1, `docker exec web.1 sh -c 'echo up; sleep 600'`);
  await using own = typed(2, `shoal exec web sh -c 'echo up; sleep 600'`);
  await using logs = typed(2, 'docker logs -f web.1');
  for (const client of [exec, own, logs]) await client.untilSaid('up');
  await bed.host(3).cutOff();
  for (const client of [exec, own, logs]) {
    expect(await client.exit()).toBe(1);
    expect(client.stderr).toContain('task web.1 on node n3: ');
  }
  await expect
    .poll(async () => (await on(1, 'docker exec web.1 true')).stderr, { timeout: 60_000 })
    .toContain('task web.1 is not running: its state is pending');
});
