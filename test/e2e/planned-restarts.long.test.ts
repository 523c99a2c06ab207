/** A routed application with a volume loses no request while Shoal restarts it. The first three steps share one stack. */
import { writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';

import { setBackupRepository } from './lib/backup-repository.ts';
import { Cluster } from './lib/project-cluster.ts';
import { Traffic } from './lib/traffic.ts';
import { deploy, writeProject } from './site-deploys/site.ts';
import { visit } from './site-deploys/visitor.ts';

const cluster = new Cluster({}, undefined, { managers: 1, workers: 1 });

function project(version: number, keys: object = {}): object {
  const web = {
    image: cluster.bed.image,
    environment: { VERSION: String(version), GRACEFUL: '1', START_DELAY_MS: '300' },
    volumes: ['data:/data'],
    'x-shoal': { route: { host: 'notes.test', port: 80 } },
    deploy: { update_config: { monitor: '1s' }, labels: { 'shoal.backup.mode': 'stop' } },
    ...keys,
  };
  return { services: { web }, volumes: { data: {} } };
}

async function otherNode(): Promise<string> {
  const { host } = await cluster.container('notes_web');
  return host.name === 'n1' ? 'n2' : 'n1';
}

/** Runs `compose restart` while the command has stopped the task. */
async function restartDuring(line: string): Promise<void> {
  const { id } = await cluster.container('notes_web');
  await using command = cluster.start(line);
  const hasStopped = async (): Promise<boolean> =>
    (await cluster.containers('notes_web')).every((one) => one.id !== id);
  await expect.poll(hasStopped, { timeout: 90_000, interval: 50 }).toBe(true);
  await cluster.must('shoal compose restart', 'notes');
  expect({ code: await command.exit(), stderr: command.stderr }).toMatchObject({ code: 0 });
}

test('deploys, rollbacks, moves, a backup, a drain and restarts fail no request, and repeat none', async () => {
  await setBackupRepository(cluster.bed.host(1));
  expect((await deploy(cluster, 'notes', project(0))).stdout).toContain('succeeded');
  const { outside: inside } = cluster.bed;
  await using traffic = new Traffic(
    { inside },
    80,
    20,
    cluster.bed.host(2).address,
    'notes.test',
    'notes',
  );
  for (let version = 1; version <= 10; version += 1) {
    const { stdout } = await deploy(cluster, 'notes', project(version));
    expect(stdout).toMatch(/requests wait for the new task .*"volumes: shared"/);
    expect(stdout).toMatch(/succeeded.* served, 0 failed; the longest wait was [\d.]+ s/);
  }
  const exitsAtOnce = { environment: { EXIT_AFTER_MS: '0', EXIT_CODE: '1' } };
  for (const broken of [{ entrypoint: ['/bin/nope'] }, exitsAtOnce])
    expect(await deploy(cluster, 'notes', project(10, broken))).toMatchObject({ code: 3 });
  await writeProject(cluster, 'notes', project(10));
  await restartDuring('shoal volume backup notes_data');
  await restartDuring(`shoal volume move notes_data ${await otherNode()}`);
  const drained = await otherNode();
  await cluster.must(`shoal volume move notes_data ${drained}`);
  await cluster.must('shoal compose restart', 'notes');
  await cluster.must(`shoal node drain --wait ${drained}`);
  await cluster.must(`shoal node update --availability active ${drained}`);
  const { requests, failures, delayed } = await traffic.stop();
  expect(failures).toEqual([]);
  expect(delayed.length).toBeGreaterThan(0);

  const { host, id } = await cluster.container('notes_web');
  expect(host.name).not.toBe(drained);
  await host.dockerOfEngine('cp', `${id}:/data/notes`, cluster.path('arrived'));
  const arrived = (await cluster.must('sort -n arrived')).trim().split('\n').map(Number);
  expect(arrived).toEqual(Array.from({ length: requests }, (_, at) => at));
}, 600_000);

test('with volumes: shared, the new task starts first', async () => {
  const shared = { 'x-shoal': { route: { host: 'notes.test', port: 80 }, volumes: 'shared' } };
  const { stdout } = await deploy(cluster, 'notes', project(11, shared));
  expect(stdout).toMatch(/no downtime.*succeeded/s);
}, 120_000);

test('a stopped service gets its 503 at once', async () => {
  await cluster.must('shoal compose stop', 'notes');
  expect(await visit(cluster, 'notes', { limitSeconds: 3 })).toMatchObject({ status: 503 });
}, 60_000);

test('a program without its interpreter fails a first release in seconds', async () => {
  const { image } = cluster.bed;
  const app = { image, entrypoint: '/start.sh', volumes: ['./start.sh:/start.sh:ro'] };
  // A program that exits by itself would be tried again for as long as `db` may be starting.
  const broken = { services: { app, db: { image } } };
  await writeProject(cluster, 'broken', broken);
  await writeFile(cluster.path('broken/start.sh'), '#!/bin/missing\n', { mode: 0o755 });
  const beganMs = Date.now();
  const { stdout } = await deploy(cluster, 'broken', broken);
  expect(stdout).toMatch(/app failed: .*cannot run: no such file or directory/);
  expect(Date.now() - beganMs).toBeLessThan(40_000);
}, 240_000);
