import { expect, test } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { sqliteLedger } from './ledger.ts';

const databases = ['books_db', 'books_audit', 'books_queue', 'books_notes', 'books_drafts'];

async function containerIds(cluster: Cluster): Promise<readonly string[]> {
  return await Promise.all(databases.map(async (name) => (await cluster.container(name)).id));
}

/** Faults after which Compose starts the same container, so that even a file outside the volumes survives. */
export function restartSteps(cluster: Cluster): void {
  // No node looks for a database in /tmp, so the later steps may replace this container.
  const drafts = sqliteLedger(cluster, 'books_drafts', '/tmp/drafts.db');

  test('kill -9 of every database', async () => {
    await drafts.expectIntact();
    const before = await containerIds(cluster);
    await Promise.all(
      databases.map(async (service) => {
        const { host, id } = await cluster.container(service);
        const pid = async () =>
          Number(outputOf(await host.dockerOfEngine('inspect', '-f', '{{.State.Pid}}', id)));
        const killed = await pid();
        expect(killed).toBeGreaterThan(1);
        process.kill(killed, 'SIGKILL');
        await expect.poll(pid, patience).not.toBe(killed);
      }),
    );
    await drafts.expectIntact();
    expect(await containerIds(cluster)).toEqual(before);
  });

  test('a reboot of every host', async () => {
    await drafts.expectIntact();
    const before = await containerIds(cluster);
    await Promise.all(cluster.bed.hosts.map((host) => host.powerOff()));
    await Promise.all(cluster.bed.hosts.map((host) => host.powerOn()));
    await cluster.swarm.settled();
    await drafts.expectIntact();
    expect(await containerIds(cluster)).toEqual(before);
  });
}

/** Actions that give the databases new containers. */
export function replacementSteps(cluster: Cluster): void {
  test("a deploy asks before it changes RabbitMQ's host name or drops a database's mount", async () => {
    const edit = 'services: { queue: { hostname: rabbit }, db: { volumes: !reset [] } }';
    const said = await cluster.refusal(
      `echo '${edit}' >edit.yaml; shoal deploy -f compose.yaml -f edit.yaml`,
      'books',
    );
    expect(said).toMatch(/queue will start EMPTY: .* set hostname: "/);
    expect(said).toContain('db will start without its PostgreSQL data');
  });

  test('an update of every service', async () => {
    const before = await containerIds(cluster);
    await cluster.must('echo ROUND=2 >.env; shoal deploy --yes', 'books');
    expect((await containerIds(cluster)).filter((id) => before.includes(id))).toEqual([]);
    const commit = await cluster.must('git rev-parse --short=7 HEAD', 'books');
    expect(await cluster.must('shoal stack history books')).toContain(commit);
  });

  test('drains that move every database', async () => {
    const first = await Promise.all(databases.map((service) => cluster.container(service)));
    // RabbitMQ starts slowly, so its host is the last, and it moves once.
    const { host: last } = await cluster.container('books_queue');
    for (const host of new Set([
      ...first.map((one) => one.host).filter((one) => one !== last),
      last,
    ])) {
      await cluster.must(`shoal node drain --wait ${host.name}`);
      for (const service of databases)
        expect((await cluster.container(service)).host.name).not.toBe(host.name);
      await cluster.must(`shoal node update --availability active ${host.name}`);
    }
  });

  test('stack rm, and a deploy at once', async () => {
    const before = await containerIds(cluster);
    await cluster.must('shoal stack rm books; shoal deploy --yes', 'books');
    expect((await containerIds(cluster)).filter((id) => before.includes(id))).toEqual([]);
  });
}
