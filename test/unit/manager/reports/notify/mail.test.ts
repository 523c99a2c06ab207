import { expect, test } from 'vitest';

import { context } from '../../../../lib/manager/control-rig.ts';
import { NotifyRig, problem } from '../../../../lib/manager/notify-rig.ts';

const addresses = { From: 'shoal@a.test', To: ['ann@a.test', "o'neil+ops@a.test"] };
const mail = {
  Type: 'email',
  URL: 'smtp://hush@a.test:hush%2F@ops.test:587',
  Hold: '0s',
  ...addresses,
};

async function start(fields = {}) {
  const rig = new NotifyRig();
  await rig.add('ops', { ...mail, ...fields });
  rig.problems = [problem('node-down', 'n1')];
  return rig;
}

test("a user's text stays on its line of the body, without a link", async () => {
  const rig = await start();
  rig.problems = [problem('service-down', 'a\r\nBcc: x', 'a\r\n.\r\nBcc: x https://b.test')];
  await rig.pass(40);
  expect(rig.requests).toMatchObject([
    {
      to: mail.To,
      subject: 'Shoal (ops): a  .  Bcc',
      text: 'Critical: a  .  Bcc: x https:\u200B//b.test\n  To fix: fix it\n',
    },
  ]);
});

test('a server that hangs shows in the test and the status, and delays no other notifier', async () => {
  const rig = await start();
  await rig.add('chat', { Hold: '0s' });
  rig.answers.ops = 'hang';
  await rig.pass(180);
  const { ops, chat } = Object.groupBy(rig.requests, ({ name }) => name);
  expect(chat[0].atMs).toBe(ops[0].atMs);
  expect(ops[1].messageId).toBe(ops[0].messageId);
  expect(rig.failures).toEqual(['deliveries to notifier ops fail: no response came within 30 s']);
  const tested = rig.api.test(context, 'ops').catch(String);
  await rig.pass(61);
  expect(await tested).toContain('no response came');
  const list = await rig.api.list(context);
  expect(list).toContainEqual(
    expect.objectContaining({ Origin: 'smtp://ops.test:587', ...addresses }),
  );
  expect(JSON.stringify([list, rig.fixture.store.timeline()])).not.toContain('hush');
});

test('a refused recipient is a problem, and the others get no mail twice', async () => {
  const rig = await start();
  rig.answers.ops = { error: 'refused ann', isPartial: true };
  await rig.pass(3600);
  expect(rig.requests.filter(({ text }) => text.includes('n1'))).toHaveLength(1);
  expect(rig.requests.length).toBeLessThan(3);
  expect(rig.failures).toEqual(['deliveries to notifier ops fail: refused ann']);
  rig.answers = {};
  await rig.test();
  expect(rig.failures).toEqual([]);
});

test.each([
  [{ Type: 'json', From: '', To: [] }, 'need --type email'],
  [{ Type: 'slack', URL: 'https://a.test/hush' }, 'need --type email'],
  [{ URL: 'https://a.test' }, 'must be smtp://'],
  [{ URL: 'smtp://hush:12/hush@a.test' }, 'percent-encode'],
  [{ URL: 'smtp://hush@a.test' }, 'USER:PASSWORD'],
  [{ URL: 'smtp://a:hush@a.test?ignoreTLS=true' }, 'must be smtp://'],
  [{ URL: 'smtp://a:%hush@a.test' }, 'write %25'],
  [{ From: '' }, 'needs --from'],
  [{ To: [] }, '1 to 20 recipients'],
  [{ From: 'a@a.test\r\nBcc: hush@a.test' }, 'one plain ASCII address'],
  [{ To: ['a@a.test,hush@a.test'] }, 'one plain ASCII address'],
])('refuses %j, without repeating it', async (fields, text) => {
  const message = await start(fields).catch(String);
  expect(message).toContain(text);
  expect(message).not.toContain('hush');
});

test('a failed test shows in the status before any alert has failed', async () => {
  const rig = await start();
  [rig.problems, rig.answers.ops] = [[], 'hang'];
  const tested = rig.api.test(context, 'ops').catch(String);
  await rig.pass(35);
  await tested;
  expect(rig.failures).toHaveLength(1);
});

test('the status gives the reason of a connection that times out', async () => {
  const rig = await start();
  rig.answers.ops = { error: 'the port may be blocked', explainsTimeout: true };
  await rig.pass(180);
  expect(rig.failures).toEqual(['deliveries to notifier ops fail: the port may be blocked']);
});
