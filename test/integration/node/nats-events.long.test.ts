// Three real managers publish to a real nats-server. A consumer must see a deployment's
// events exactly once, although the leader and NATS are each killed during it.
import { AckPolicy, connect } from 'nats';
import { expect, test } from 'vitest';

import { NatsServer, type PublishedEvent } from '../lib/nats-server.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const patiently = { timeout: 120_000, interval: 50 };
const secrets = ['nats-password', 'secret-data', 'env-value', 'label-value'];

async function deploy(daemon: MemberDaemon, Name: string): Promise<void> {
  const spec = {
    Name,
    Labels: { note: 'label-value' },
    Mode: { Replicated: { Replicas: 8 } },
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1', Env: ['KEY=env-value'] },
      Placement: { Constraints: ['node.hostname!=one'] },
    },
  };
  await daemon.until(`${Name} exists`, async () => {
    const { status } = await daemon.ask('POST', '/services/create', spec);
    return status === 201 || status === 409;
  });
}

async function awaitRunning(daemon: MemberDaemon, count: number): Promise<void> {
  await daemon.until(`${count} tasks run`, async () => {
    const { json } = await daemon.ask('GET', '/tasks');
    return JSON.stringify(json).match(/"State":"running"/g)?.length === count;
  });
}

/** The cluster's own record of its service and task events. */
async function eventsOf(daemon: MemberDaemon): Promise<readonly string[]> {
  const filters = encodeURIComponent('{"type":["service","task"]}');
  const { json } = await daemon.ask(
    'GET',
    `/events?since=1&until=${Date.now() / 1000 - 0.01}&filters=${filters}`,
  );
  return (json as string)
    .trim()
    .split('\n')
    .map((line) => {
      const { Type, Action, Actor } = JSON.parse(line) as {
        Type: string;
        Action: string;
        Actor: { ID: string; Attributes: object };
      };
      return summary(`shoal.v1.${Type}.${Action}.${Actor.ID}`, Actor.Attributes);
    });
}

function summary(subject: string, attributes: object): string {
  return `${subject} ${Object.entries(attributes).map(String).toSorted().join(' ')}`;
}

test('a subscriber sees each event once while the leader and NATS are killed', async () => {
  await using stack = new AsyncDisposableStack();
  const nats = stack.use(
    await NatsServer.start(
      'jetstream { store_dir: "store" }\nauthorization { user: ann, password: nats-password }',
    ),
  );
  const flags = { '--nats-url': `nats://ann:nats-password@127.0.0.1:${nats.port}` };
  const [one, two, three] = await Promise.all(
    ['one', 'two', 'three'].map(async (name, at) => {
      const daemon = stack.use(
        await MemberDaemon.start(name, `127.0.0.${141 + at}:25130`, undefined, flags),
      );
      // Leave the swarm, so that the proxy process exits.
      stack.defer(async () => {
        await daemon.ask('POST', '/swarm/leave?force=1').catch(() => undefined);
      });
      daemon.engine.addImage({ reference: 'web:1' });
      return daemon;
    }),
  );
  await one.init();
  const tokens = await one.tokens();
  for (const daemon of [two, three]) await daemon.join([one.address], tokens.Manager);

  const login = { user: 'ann', pass: 'nats-password' };
  const subscriber = await connect({
    servers: nats.url,
    ...login,
    maxReconnectAttempts: -1,
    reconnectTimeWait: 50,
  });
  stack.defer(() => subscriber.close());
  const { consumers, streams } = await subscriber.jetstreamManager();
  await expect.poll(() => streams.names().next(), patiently).toEqual(['SHOAL_EVENTS']);

  await one.ask('POST', '/secrets/create', { Name: 'db', Data: btoa('secret-data') });
  await deploy(one, 'first');
  await one.end('SIGKILL');
  await deploy(two, 'second');
  await nats.kill();
  await deploy(two, 'third');
  await awaitRunning(two, 24);
  const status = async () => (await two.shoal('status')).stdout;
  await expect
    .poll(status, patiently)
    .toMatch(/cannot publish events to NATS: 127\.0\.0\.1:\d+: connection refused/);
  const shown = await status();
  await one.start(flags);
  await nats.restart();

  await expect
    .poll(
      () =>
        streams
          .names()
          .next()
          .catch(() => []),
      patiently,
    )
    .toHaveLength(1);
  await consumers.add('SHOAL_EVENTS', { durable_name: 'reader', ack_policy: AckPolicy.Explicit });
  const seen: PublishedEvent[] = [];
  const consumer = await subscriber.jetstream().consumers.get('SHOAL_EVENTS', 'reader');
  const messages = await consumer.consume({
    callback: (message) => {
      seen.push({ ...message.json<PublishedEvent>(), subject: message.subject });
      message.ack();
    },
  });
  stack.defer(() => messages.stop());

  const expected = await eventsOf(three);
  expect(expected.filter((line) => line.includes('state.new,running'))).toHaveLength(24);
  const deployment = () =>
    seen
      .filter(({ type }) => type === 'service' || type === 'task')
      .map(({ subject, attributes }) => summary(subject, attributes));
  await expect.poll(deployment, patiently).toEqual(expected);
  expect(new Set(seen.map(({ id }) => id)).size).toBe(seen.length);
  expect(seen.filter(({ action }) => action === 'gap')).toEqual([]);
  expect(seen.map(({ type }) => type)).toEqual(
    expect.arrayContaining(['cluster', 'node', 'network', 'secret']),
  );
  await expect.poll(status, patiently).not.toContain('NATS');

  const logs = await Promise.all([one, two, three].map((daemon) => daemon.log(Infinity)));
  const everything = [JSON.stringify(seen), shown, ...logs].join();
  for (const secret of [
    ...secrets,
    btoa('secret-data'),
    tokens.Manager,
    tokens.Worker,
    'PRIVATE KEY',
  ])
    expect(everything).not.toContain(secret);
});
