// What the proxy does while a route has two versions. Task 1 is the old one, and task 2 the new one.
import { expect, it } from 'vitest';
import { head, never, ok, route, Stage, statuses } from './stage.ts';

const notFound = ok.replace('200', '404');

async function serve(stage: Stage, tasks: number[]): Promise<void> {
  const isUpdating = tasks.includes(2);
  const { backends, ...fields } = route(tasks, { trialVersion: isUpdating ? 2 : 0 });
  const marked = backends.map((one, index) => ({
    ...one,
    specVersion: tasks[index],
    isOutdated: isUpdating && tasks[index] === 1,
  }));
  await stage.route([{ ...fields, backends: marked }]);
  await stage.proxy.nextTraffic(true, never);
}

it('keeps a client with the cookie on one version, and sets none on what a cache may share', async () => {
  await using stage = await Stage.start(2);
  await serve(stage, [1, 2]);
  const { text } = await stage.send(head());
  expect(text).toContain('Cache-Control: private');
  await stage.send(head('GET /', `Cookie: ${/shoal_rollout=\d+/.exec(text)[0]}`).repeat(20));
  expect(stage.arrivals.map(({ task }) => task)).toEqual(Array(21).fill(stage.arrivals[0].task));
  expect((await stage.send(head('GET /app.js'))).text).not.toContain('Set-Cookie');
  stage.answer = ({ peer }) => peer.say(ok.replace('OK', 'OK\r\nCache-Control: max-age=60'));
  expect((await stage.send(head())).text).not.toContain('Set-Cookie');
});

it("finds either version's assets for a client without the cookie", async () => {
  await using stage = await Stage.start(2);
  await serve(stage, [1, 2]);
  stage.answer = ({ peer, task, text }) => peer.say(text.includes(`v${task}.js`) ? ok : notFound);
  const client = await stage.send((head('GET /v1.js') + head('GET /v2.js')).repeat(10));
  await stage.say(client, head('GET /v3.js'));
  expect(statuses(client)).toEqual([...Array(20).fill(200), 404]);
});

it.each([
  ['a page that is gone', '/page/7', notFound, { newlyRefused: 1 }],
  ['a page that hangs', '/page/7', '', { newlyStalled: 1 }],
  ['a session that has ended', '/page/7', ok.replace('200', '401'), { newlyRefused: 0 }],
  ["a scanner's path", '/wp-admin', notFound, { newlyRefused: 0, clientErrors: 1 }],
  ['an old asset', '/app.js', notFound, { newlyRefused: 0, clientErrors: 1 }],
  ['a long poll', '/poll', '', { newlyStalled: 0, hanging: 1 }],
])('compares %s with the old version', async (_, path, response, counts) => {
  await using stage = await Stage.start(2);
  await serve(stage, [1]);
  stage.answer = ({ peer, text }) => text.includes('/poll') || peer.say(ok);
  await stage.send(head('GET /page/1') + head('GET /app.js') + head('GET /poll'));
  await stage.clock.advance(7_000);
  await serve(stage, [2]);
  stage.answer = ({ peer }) => response && peer.say(response);
  await stage.send(head(`GET ${path}`));
  await stage.clock.advance(7_000);
  const { versions } = await stage.proxy.nextTraffic(false, never);
  expect(versions.find(({ specVersion }) => specVersion === 2)).toMatchObject(counts);
});

it.each([
  ['the front page', '/', [200, 200, 200, 404, 403], 2],
  ['another page', '/post', [200, 200, 200, 404, 404], 0],
  ['a front page that refuses some clients', '/', [200, 403, 200, 200, 403], 0],
  ['a front page that now wants a login', '/', [200, 200, 200, 401, 401], 0],
])('outside an update, counts the loss of %s: %s %j', async (_, path, answers, newlyRefused) => {
  await using stage = await Stage.start(2);
  await serve(stage, [1]);
  const left = [...answers];
  stage.answer = ({ peer }) => peer.say(ok.replace('200', String(left.shift())));
  expect(statuses(await stage.send(head(`GET ${path}`).repeat(5)))).toEqual(answers);
  const { versions } = await stage.proxy.nextTraffic(false, never);
  expect(versions).toMatchObject([{ newlyRefused }]);
});
