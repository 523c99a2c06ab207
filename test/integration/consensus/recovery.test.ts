// Shows that a member which goes on alone opens its port, where others would hear of its incarnation, only when it has its log: with the port taken, what
// it fails at tells what it did first.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { TestAuthority } from '../../lib/certificates.ts';
import { ThreadGroup } from './threads.ts';

test.each([
  ['cannot be read', 'corrupt', true],
  ['is whole', 'unavailable', false],
])('a recovery whose log %s fails with %s where its port is taken', async (_, code, isDamaged) => {
  await using group = await ThreadGroup.start(await TestAuthority.found(), { recover: true }, 1);
  const before = await group.leader();
  await group.kill(before);
  if (isDamaged) await group.loseSegments(before);
  await using inTheWay = createServer().listen(before.config.listen);
  await once(inTheWay, 'listening');
  const member = group.begin(before.config, [1]);
  const failure = await member.until(() => member.heard.find(({ kind }) => kind === 'failed'));
  expect(failure).toMatchObject({ code });
  await member.port.ended;
});
