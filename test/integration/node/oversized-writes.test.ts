// Sends a real daemon an oversized write of every kind. The error names what to shorten, and none
// is an internal error.
import { afterAll, beforeAll, expect, test } from 'vitest';

import { MemberDaemon } from './lib/member-daemon.ts';

interface Shown {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: object;
}

const Labels = { big: 'x'.repeat(300_000) };
let daemon: MemberDaemon;

beforeAll(async () => {
  daemon = await MemberDaemon.start('one', '127.0.0.81:24780');
});

afterAll(async () => {
  // Stopping only the daemon would leave the proxy process running.
  await daemon.ask('POST', '/swarm/leave?force=1');
  await daemon[Symbol.asyncDispose]();
});

async function first(path: string): Promise<Shown> {
  const { json } = await daemon.ask('GET', path);
  const [shown] = [json].flat() as readonly Shown[];
  if (shown === undefined) throw new Error(`nothing at ${path}`);
  return shown;
}

/** The spec of a service with the maximum number of published ports. */
function service(firstPort: number): object {
  const Ports = Array.from({ length: 1000 }, (_, index) => ({
    TargetPort: 80,
    PublishedPort: firstPort + index,
  }));
  return {
    Name: 'web',
    Labels: { big: 'x'.repeat(170_000) },
    Mode: { Replicated: { Replicas: 0 } },
    TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
    EndpointSpec: { Ports },
  };
}

test('what is too large is refused with 400, alone or in sum', async () => {
  const refused = async (path: string, body: object, message: string): Promise<void> => {
    expect(await daemon.ask('POST', path, body)).toEqual({
      status: 400,
      json: { message: expect.stringContaining(message) as string },
    });
  };
  const swarmTooLarge = 'swarm spec is too large: ';
  const place = { ListenAddr: daemon.address, AdvertiseAddr: daemon.address };
  await refused('/swarm/init', { ...place, Spec: { Labels } }, swarmTooLarge);
  await daemon.init();

  const cluster = await first('/swarm');
  const swarmUpdate = `/swarm/update?version=${String(cluster.Version.Index)}`;
  await refused(swarmUpdate, { ...cluster.Spec, Labels }, swarmTooLarge);

  const node = await first('/nodes');
  const nodeUpdate = `/nodes/${node.ID}/update?version=${String(node.Version.Index)}`;
  await refused(nodeUpdate, { ...node.Spec, Labels }, 'node spec is too large: ');

  const large = { ...service(10_000), Labels };
  await refused('/services/create', large, 'service spec is too large: ');
  expect(await daemon.ask('POST', '/services/create', service(10_000))).toMatchObject({
    status: 201,
  });
  const { ID, Version } = await first('/services');
  const serviceUpdate = `/services/${ID}/update?version=${String(Version.Index)}`;
  await refused(serviceUpdate, service(20_000), 'change fewer published ports at a time');
});
