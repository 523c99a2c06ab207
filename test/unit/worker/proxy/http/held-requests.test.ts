// Requests for a service that wakes or restarts.
import { expect, it } from 'vitest';
import { newProxyCertificates } from '../../../../../proto/gen/node.ts';
import { newRouteGuards } from '../../../../../proto/gen/specs.ts';
import { proxyConnections } from '../../../../../worker/proxy/connection-metrics.ts';
import { httpHoldMs, maxHeldRequests } from '../../../../../worker/proxy/http/held-requests.ts';
import { head, never, ok, route, Stage, statuses } from './stage.ts';

const holding = (tasks, fields = {}) => [route(tasks, { holdsRequests: true, ...fields })];
const post = `${head('POST /', 'Content-Length: 5')}order`;
const versions = async (stage) => (await stage.proxy.nextTraffic(false, never)).versions;

/** Only task 1 listens. */
async function start(tasks = [], fields = {}): Promise<Stage> {
  const stage = await Stage.start(1);
  await stage.route(holding(tasks, fields), { clientConnections: 10_000 });
  await stage.proxy.nextTraffic(true, never);
  return stage;
}

it('reports waiting requests, and serves them with their bodies once a task listens', async () => {
  await using stage = await start();
  const clients = [await stage.send(head()), await stage.send(post.slice(0, -2))];
  await stage.say(clients[1], 'er');
  expect(await versions(stage)).toMatchObject([{ specVersion: 0, inFlight: 2 }]);
  await stage.route(holding([2]));
  await stage.clock.advance(10_000);
  expect(clients.map(statuses)).toEqual([[], []]);
  await stage.route(holding([1]));
  await stage.clock.advance(3_000);
  expect(clients.map(statuses)).toEqual([[200], [200]]);
  expect(stage.arrivals.find(({ text }) => text.startsWith('POST')).peer.text).toMatch(/order$/);
  expect(await versions(stage)).toMatchObject([{ errors: 0, retried: 0, inFlight: 0 }]);
});

it('sends a held request once when the restart ends, and reports its wait', async () => {
  await using stage = await start();
  const client = await stage.send(post);
  await stage.clock.advance(2_000);
  await stage.route([route([1])]);
  expect([statuses(client), stage.arrivals.length]).toEqual([[200], 1]);
  const waits = (await versions(stage)).map(({ longestWaitMs }) => longestWaitMs);
  expect(Math.max(...waits)).toBeCloseTo(2_000, -2);
});

it.each([
  ['with its head', [post]],
  ['later', [post.slice(0, -5), 'ord', 'er']],
])('drops a held request whose client closes, if the body came %s', async (_name, pieces) => {
  await using stage = await start();
  const client = await stage.send('');
  for (const piece of pieces) await stage.say(client, piece);
  client.stream.end();
  await stage.clock.advance(1_000);
  await stage.route([route([1])]);
  expect([stage.arrivals, client.isClosed]).toEqual([[], true]);
});

it.each([
  ['before it is held', [2], 0],
  ['between two attempts', [], 100],
])('drops a request whose client closes %s', async (_name, tasks, delayMs) => {
  await using stage = await start(tasks);
  stage.network.cut('node', 'task2');
  const client = await stage.send(post);
  await stage.route(holding([2]));
  await stage.clock.advance(delayMs);
  client.stream.end();
  await stage.clock.advance(3_000);
  await stage.route([route([1])]);
  expect([stage.arrivals, client.isClosed]).toEqual([[], true]);
});

it('answers a client that half-closes after a task has got its held request', async () => {
  await using stage = await start();
  stage.answer = () => undefined;
  const client = await stage.send(post);
  await stage.route([route([1])]);
  client.stream.end();
  await stage.clock.advance(1_000);
  await stage.say(stage.task, ok);
  expect(statuses(client)).toEqual([200]);
});

it('answers the held requests at once when the successor fails', async () => {
  await using stage = await start();
  const clients = [await stage.send(post), await stage.send(head())];
  await stage.route([route([])]);
  expect(clients.map(statuses)).toEqual([[503], [503]]);
});

it.each([
  ['the successor fails', (stage) => stage.route([route([])])],
  ['its client leaves', (_stage, client) => client.stream.destroy()],
])('reports the wait of a held request when %s', async (_name, end) => {
  await using stage = await start();
  const client = await stage.send(post);
  await stage.clock.advance(2_000);
  await end(stage, client);
  await stage.clock.advance(10);
  const waits = (await versions(stage)).map(({ longestWaitMs }) => longestWaitMs);
  expect(Math.max(...waits)).toBeCloseTo(2_000, -2);
});

it('releases no further request while the task has not accepted the previous one', async () => {
  await using stage = await start();
  for (let count = 0; count < 20; count += 1) await stage.send(head());
  stage.answer = () => stage.arrivals.length === 5 && stage.network.cut('node', 'task1');
  await stage.route(holding([1]));
  await stage.clock.advance(500);
  expect(stage.arrivals.length).toBeLessThanOrEqual(6);
  expect((await stage.proxy.stats(never)).heldRequests).toBe(20 - stage.arrivals.length - 1);
  stage.network.heal('node', 'task1');
  await stage.clock.advance(3_000);
  expect(stage.arrivals).toHaveLength(20);
});

it('holds a request whose task has just stopped', async () => {
  await using stage = await start([2]);
  const client = await stage.send(post);
  await stage.clock.advance(3_000);
  await stage.route(holding([]));
  await stage.clock.advance(3_000);
  await stage.route(holding([1]));
  expect(statuses(client)).toEqual([200]);
});

it.each([[[]], [[2]]])('answers 503 with Retry-After in time, with the tasks %j', async (tasks) => {
  await using stage = await start(tasks);
  const client = await stage.send(head());
  await stage.clock.advance(httpHoldMs - 1_000);
  expect(client.text).toBe('');
  await stage.clock.advance(5_000);
  expect(client.text).toMatch(/^HTTP\/1.1 503 .*Retry-After: 5\r\n.*did not become ready/s);
  expect(await versions(stage)).toMatchObject([{ specVersion: 0, errors: 1, inFlight: 0 }]);
});

it.each([
  ['number', head(), maxHeldRequests],
  ['bytes', head('POST /', 'Content-Length: 9000000'), 511],
])('bounds the waiting requests in %s', async (_name, text, most) => {
  await using stage = await start();
  const clients = [];
  for (let count = 0; count <= most; count += 1) clients.push(await stage.send(text));
  expect(clients.flatMap(statuses)).toEqual([503]);
  expect(clients.at(-1).text).toMatch(/Retry-After: 5\r\n.*too many requests wait/s);
});

it('fails the waiting requests when the service no longer scales to zero', async () => {
  await using stage = await start();
  const clients = [await stage.send(head()), await stage.send(head())];
  await stage.route([route([])]);
  expect(clients.map(statuses)).toEqual([[503], [503]]);
});

it('neither holds nor reports a request with a wrong password', async () => {
  const guards = newRouteGuards({ authSecret: 'users', authSecretId: 'id' });
  await using stage = await start([], { guards });
  const userLists = [{ secretId: 'id', users: [{ name: 'ann', password: 'right' }] }];
  stage.proxy.setCertificates(newProxyCertificates({ userLists }));
  const ask = (text) => stage.send(head('GET /', `Authorization: Basic ${btoa(text)}`));
  expect(statuses(await ask('ann:wrong'))).toEqual([401]);
  expect(statuses(await ask('ann:right'))).toEqual([]);
  expect(await versions(stage)).toMatchObject([{ requests: 0, inFlight: 1 }]);
});

it.each([
  [{ allow: ['192.0.2.0/24'] }, 503],
  [{ authSecret: 'users', authSecretId: 'id' }, 503],
  [{ maxBodyBytes: 9 }, 200],
])('passes a waiting request on only under the guards that judged it: %j', async (more, status) => {
  await using stage = await start([], { guards: newRouteGuards({ maxBodyBytes: 9 }) });
  const client = await stage.send(post);
  await stage.route(holding([1], { guards: newRouteGuards({ maxBodyBytes: 9, ...more }) }));
  expect(statuses(client)).toEqual([status]);
});

it('has a metric of the waiting requests', async () => {
  await using stage = await start();
  const collect = proxyConnections(
    { stats: () => stage.proxy.stats(never), status: () => ({ running: true }) },
    stage.clock,
  );
  const held = async () =>
    [...(await collect())].find(({ spec }) => spec.name === 'shoal_http_held_requests').value;
  await stage.send(head());
  expect(await held()).toBe(1);
  await stage.route(holding([1]));
  expect(await held()).toBe(0);
});

it("a route without a task does not block the requests that wait on the service's other route", async () => {
  await using stage = await Stage.start(1);
  const routes = (tasks) => [
    route([], { holdsRequests: true }),
    route(tasks, { holdsRequests: true, name: 'a', pathPrefix: '/a' }),
  ];
  await stage.route(routes([]));
  const clients = [await stage.send(head()), await stage.send(head('GET /a'))];
  await stage.route(routes([1]));
  expect(clients.map(statuses)).toEqual([[], [200]]);
});
