// Runs `shoal stack logs` against a real manager with an engine in memory.
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { runShoal } from '../cli/lib/run.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

let daemon: MemberDaemon;

const shoal = (line: string) => runShoal(`unix://${daemon.directory}/api.sock`, line.split(' '));
const logs = async (rest: string) =>
  (await shoal(`stack logs --no-task-ids ${rest}`)).out.replaceAll(/@.*\|/g, '');

beforeAll(async () => {
  daemon = await MemberDaemon.start('one', '127.0.0.136:24936');
  daemon.engine.addImage({ reference: 'web:1' });
  await daemon.init();
  for (const name of ['a', 'b'])
    await daemon.ask('POST', '/services/create', {
      Name: `talk_${name}`,
      Labels: { 'com.docker.stack.namespace': 'talk' },
      TaskTemplate: { ContainerSpec: { Image: 'web:1', TTY: name === 'b' } },
    });
  await daemon.until('both tasks run', async () => {
    const { json } = await daemon.ask('GET', '/tasks');
    return json.filter(({ Status }) => Status.State === 'running').length === 2;
  });
  for (const [index, name] of ['b', 'a', 'b', 'a'].entries()) {
    const { id } = daemon.engine.containers().find((each) => each.name.includes(`talk_${name}.`));
    daemon.engine.write(id, String(index));
    await sleep(5);
  }
});

afterAll(async () => {
  // Leave the swarm, so that the proxy process exits.
  await daemon.ask('POST', '/swarm/leave?force=1').catch(() => undefined);
  await daemon[Symbol.asyncDispose]();
});

test('the lines of all services are merged, also those of a terminal', async () => {
  expect(await logs('talk')).toBe('talk_b.1 0\ntalk_a.1 1\ntalk_b.1 2\ntalk_a.1 3\n');
});

test('a service is chosen by its short or its full name', async () => {
  expect(await logs('-n 1 talk b talk_b')).toBe('talk_b.1 2\n');
});

test.each([
  ['talk c', 'the stack talk has no service "c"; it has a, b'],
  ['mute', 'mute'],
])('stack logs %s names what is missing', async (rest, text) => {
  const outcome = await shoal(`stack logs ${rest}`);
  expect(outcome).toMatchObject({ code: 1, err: expect.stringContaining(text) });
});
