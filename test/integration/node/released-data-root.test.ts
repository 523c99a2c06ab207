// Starts a real daemon on a data root that version 1 wrote. The archive is never regenerated.
//
// It holds one manager with a snapshot and a log after it, the service `web` with a published port and registry credentials, and five services
// without replicas. Its node certificate expired in April 2025, so today's date has no effect. The engine is new, as after a restore.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { GoldenDaemons } from './lib/golden-root.ts';
import type { MemberDaemon } from './lib/member-daemon.ts';

interface Task {
  readonly CreatedAt: string;
  readonly Status: { readonly State: string };
}

const goldens = new GoldenDaemons();
/** The beginning of the service's `X-Registry-Auth`. */
const credentials = btoa('{"username":"deploy",');
let daemon: MemberDaemon;
let oldJournal: string;

beforeAll(async () => {
  daemon = await goldens.add('v1-manager', 'one', '127.0.0.91:24791');
  oldJournal = await journal();
  daemon.engine.addImage({ reference: 'registry.example/web:1' });
  await daemon.start();
  await daemon.until('it serves', async () => (await daemon.nodes()).size === 1);
});

afterAll(() => goldens[Symbol.asyncDispose]());

async function journal(): Promise<string> {
  return await readFile(join(daemon.dataRoot, 'worker', 'journal', 'journal'), 'latin1');
}

test('the node, the cluster and the services of snapshot and log are there', async () => {
  expect(await daemon.swarm()).toMatchObject({
    NodeID: 'u9636dqitwh0fau4or162oq3i',
    Cluster: { ID: 'hrx2t13ifzsfyk7d9ulg5g8dl' },
  });
  expect((await daemon.ask('GET', '/services')).json).toHaveLength(6);
  expect((await daemon.ask('GET', '/services/web')).json).toMatchObject({
    Spec: { Labels: { tier: 'front' } },
    Endpoint: { Ports: [{ TargetPort: 80, PublishedPort: 24_799 }] },
  });
});

test('the old tasks are replaced, and the journal loses the registry credentials', async () => {
  let tasks: readonly Task[] = [];
  const isOld = ({ CreatedAt }: Task): boolean => CreatedAt.startsWith('2025-01-01');
  await daemon.until('two new tasks run', async () => {
    tasks = (await daemon.ask('GET', '/tasks')).json as readonly Task[];
    return tasks.filter((task) => !isOld(task) && task.Status.State === 'running').length === 2;
  });
  expect(tasks.filter(isOld)).toHaveLength(2);
  expect(oldJournal).toContain(credentials);
  expect(await journal()).not.toContain(credentials);
});

test('the level rises, so a secret can be created', async () => {
  const secret = { Name: 'key', Data: btoa('value') };
  await daemon.until(
    'the secret is created',
    async () => (await daemon.ask('POST', '/secrets/create', secret)).status === 201,
  );
  expect((await daemon.ask('GET', '/secrets')).json).toMatchObject([{ Spec: { Name: 'key' } }]);
});
