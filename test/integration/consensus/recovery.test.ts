// Shows that a member in forced recovery loads its log before it opens its port and announces its
// new incarnation. With the port taken, the error shows which step came first.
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
