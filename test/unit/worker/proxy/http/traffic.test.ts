// What the proxy reports to the managers about its routes.
import { expect, it } from 'vitest';
import { head, never, ok, route, Stage, statuses } from './stage.ts';

const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket';

/** Starts task 1, and routes to the given tasks. Each task's number is its spec version. */
async function start(tasks = [1]): Promise<Stage> {
  const stage = await Stage.start(1);
  const { backends, ...fields } = route(tasks, { serviceId: 'web' });
  const versioned = backends.map((one, index) => ({ ...one, specVersion: tasks[index] }));
  await stage.route([{ ...fields, backends: versioned }]);
  await stage.proxy.nextTraffic(true, never);
  return stage;
}

const versions = async (stage: Stage) => (await stage.proxy.nextTraffic(false, never)).versions;

it('reports at the first change, once more after the last, and then waits', async () => {
  await using stage = await start();
  const reports = [];
  const ask = async () => {
    void stage.proxy.nextTraffic(false, never).then((report) => reports.push(report));
    await stage.clock.advance(500);
  };
  stage.answer = () => undefined;
  await ask();
  expect(reports).toEqual([]);
  await stage.send(head());
  await stage.clock.advance(30);
  await stage.say(stage.task, ok.replace('200', '500'));
  for (let count = 0; count < 3; count += 1) await ask();
  expect(reports).toMatchObject([
    { more: true, versions: [{ serviceId: 'web', specVersion: 1, requests: 0, inFlight: 1 }] },
    {
      more: true,
      versions: [{ requests: 1, errors: 1, latencySumMs: 30, busyMs: 30, inFlight: 0 }],
    },
    { more: false, versions: [] },
  ]);
});

it('counts a failure that a retry hid for the version that failed', async () => {
  await using stage = await start([1, 2]);
  const client = await stage.send(head().repeat(10));
  await stage.clock.advance(3_000);
  expect(statuses(client)).toEqual(Array(10).fill(200));
  const [good, bad] = (await versions(stage)).toSorted((a, b) => a.specVersion - b.specVersion);
  expect(good).toMatchObject({ requests: 10, errors: 0, retried: 0, inFlight: 0 });
  expect(bad).toMatchObject({ requests: 0, errors: 0, inFlight: 0 });
  expect(bad.retried).toBeGreaterThan(0);
});

it.each([
  ['no task answers', [2], 2],
  ['there is no task', [], 0],
])('counts an error when %s', async (_name, tasks, specVersion) => {
  await using stage = await start(tasks);
  await stage.send(head());
  await stage.clock.advance(3_000);
  expect(await versions(stage)).toMatchObject([
    { specVersion, requests: 1, errors: 1, retried: 0, inFlight: 0 },
  ]);
});

it('counts an error for a response that breaks off', async () => {
  await using stage = await start();
  stage.answer = ({ peer }) => peer.say(ok.slice(0, -1));
  await stage.send(head());
  stage.task.stream.destroy();
  await stage.clock.advance(0);
  expect(await versions(stage)).toMatchObject([{ requests: 1, errors: 1, inFlight: 0 }]);
});

it('counts a request that hangs, then its abandonment, and a 4xx apart from both', async () => {
  await using stage = await start();
  stage.answer = () => undefined;
  const client = await stage.send(head());
  await stage.clock.advance(7_000);
  expect(await versions(stage)).toMatchObject([{ requests: 0, inFlight: 1, hanging: 1 }]);
  client.stream.destroy();
  await stage.clock.advance(12_000);
  stage.answer = ({ peer }) => peer.say(ok.replace('200', '404'));
  await stage.send(head());
  expect(await versions(stage)).toMatchObject([
    { requests: 2, errors: 0, abandoned: 1, clientErrors: 1, hanging: 0 },
  ]);
});

it('counts WebSockets apart, and keeps only them in a first report', async () => {
  await using stage = await start();
  stage.answer = ({ peer }) => peer.say(`HTTP/1.1 101 OK\r\n${upgrade}\r\n\r\n`);
  const client = await stage.send(head('GET /', upgrade));
  expect(await stage.proxy.nextTraffic(true, never)).toMatchObject({
    first: true,
    versions: [{ requests: 0, inFlight: 0, webSockets: 1 }],
  });
  client.stream.destroy();
  await stage.clock.advance(1_000);
  expect(await versions(stage)).toMatchObject([{ errors: 0, inFlight: 0, webSockets: 0 }]);
});
