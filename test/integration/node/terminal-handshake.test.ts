// Opens a terminal's WebSocket on the TLS listener of a real manager.
import { once } from 'node:events';
import * as https from 'node:https';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';

import { MemberDaemon } from './lib/member-daemon.ts';

const address = '127.0.0.143:24876';
let daemon: MemberDaemon;

const newToken = async (Role, Name = Role) =>
  (await daemon.ask('POST', '/shoal/tokens', { Name, Role })).json.Token;

const dial = (token, options = {}) =>
  new WebSocket(
    `wss://${address}/shoal/tasks/none/terminal`,
    [`shoal.bearer.${Buffer.from(token).toString('base64url')}`, 'shoal.terminal.v1'],
    { rejectUnauthorized: false, ...options },
  );

beforeAll(async () => {
  daemon = await MemberDaemon.start('one', '127.0.0.143:24870', undefined, {
    '--api-addr': address,
  });
  await daemon.init();
});

afterAll(() => daemon[Symbol.asyncDispose]());

test.each([
  ['operator', 'a shell in a task needs the admin role, and this token has the operator role'],
  ['admin', 'the task no longer exists'],
])('an %s learns why it is refused, and its token is not echoed', async (role, Ended) => {
  const socket = dial(await newToken(role));
  const [message] = await once(socket, 'message');
  expect([socket.protocol, JSON.parse(message)]).toEqual(['shoal.terminal.v1', { Ended }]);
});

test('a stack token gets no terminal, and none of its upgrades reaches the engine', async () => {
  const body = { Name: 'ci', Role: 'operator', Stacks: ['shop'] };
  const { Token } = (await daemon.ask('POST', '/shoal/stack-tokens', body)).json;
  const [message] = await once(dial(Token), 'message');
  expect(JSON.parse(message).Ended).toContain('needs the admin role');
  const headers = { authorization: `Bearer ${Token}`, connection: 'Upgrade', upgrade: 'tcp' };
  const refusals = {
    '/containers/x/attach': 'needs the admin role',
    '/session': 'needs the admin role',
    '/shoal/port-forward': 'needs the admin role',
    [`/exec/${'a'.repeat(64)}/start`]: 'needs the admin role',
    [`/exec/${'a'.repeat(64)}61/start`]: 'No such exec instance',
    '/shoal/one-offs/tasks/x/start': 'task x has no container',
  };
  for (const [path, text] of Object.entries(refusals)) {
    const sent = https.request(`https://${address}${path}`, {
      method: 'POST',
      headers,
      rejectUnauthorized: false,
    });
    const [response] = await once(sent.end(), 'response');
    expect((await response.toArray()).join('')).toContain(text);
  }
});

test('the engine gets no token from a handshake whose Connection header a proxy has replaced', async () => {
  const requests = daemon.recordEngineRequests();
  const finishRequest = (request) => request.setHeader('Connection', 'close').end();
  const socket = dial(await newToken('admin', 'bob'), { finishRequest });
  await expect(once(socket, 'open')).rejects.toThrow('Unexpected server response');
  const passed = requests.filter(({ url }) => url.endsWith('/terminal'));
  expect(passed.map(({ headers }) => headers['sec-websocket-protocol'])).toEqual([
    'shoal.terminal.v1',
  ]);
});

test('a page of another site is refused', async () => {
  const socket = dial(await newToken('admin', 'ada'), { origin: 'https://other.test' });
  await expect(once(socket, 'open')).rejects.toThrow('403');
});

test('an unknown token is refused, and counts as a failed login', async () => {
  for (let count = 0; count < 10; count++)
    await expect(once(dial('wrong'), 'open')).rejects.toThrow('401');
  await expect(once(dial('wrong'), 'open')).rejects.toThrow('429');
});
