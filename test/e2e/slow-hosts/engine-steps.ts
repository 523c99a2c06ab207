// An engine that stops, and one that refuses to start a container again.
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { outputOf } from '../lib/clients.ts';
import type { SlowCluster } from './cluster.ts';

const soon = { timeout: 60_000, interval: 500 };
const serve = 'busybox hostname >/index.html; busybox httpd -p 80';

function toolsOf(cluster: SlowCluster) {
  const worker = () => cluster.bed.hosts.at(-1);
  const shoal = async (line: string) => {
    const { stdout, stderr } = await cluster.bed.host(1).shoal(...line.split(' '));
    return stdout + stderr;
  };
  const engine = async (line: string, host = worker()) =>
    outputOf(await host.dockerOfEngine(...line.split(' '))).trim();
  const running = (name: string) => engine(`ps -q --no-trunc -f name=hurt_${name}`);
  const elsewhere = async () => {
    const lists = cluster.swarm.managers.map((host) => engine('ps --format {{.Names}}', host));
    return (await Promise.all(lists)).join('\n').match(/hurt_\w+/g) ?? [];
  };
  const page = () => cluster.bed.curl(cluster.bed.host(1), 8080);
  return { worker, shoal, engine, running, elsewhere, page };
}

/** Deploys to the worker a site, a service with anonymous volumes, and one with a database in its container. */
async function deploy(cluster: SlowCluster): Promise<void> {
  const { worker, shoal, engine } = toolsOf(cluster);
  const image = `${cluster.bed.image.split('/')[0]}/hurt`;
  await loadBusyboxImage(worker().engine.socketPath);
  await engine(`tag ${busyboxImage} ${image}`);
  await engine(`push ${image}`);
  const service = (script: string, more = {}) => ({
    image,
    restart: 'always',
    entrypoint: ['sh', '-c', `trap 'exit 0' TERM; ${script}; sleep 9999 & wait`],
    ...more,
  });
  const services = {
    web: service(serve, { ports: ['8080:80'] }),
    files: service('busybox hostname >>/data/starts', { volumes: ['/data'] }),
    db: service('mkdir -p /app; echo SQLite format 3 >/app/shop.db'),
  };
  const file = join(worker().node.directory, 'hurt.yaml');
  await writeFile(file, JSON.stringify({ name: 'hurt', services }));
  const others = (availability: string) =>
    Promise.all(
      cluster.swarm.managers.map(({ name }) =>
        shoal(`node update --availability ${availability} ${name}`),
      ),
    );
  await others('pause');
  outputOf(await cluster.bed.host(1).shoal('deploy', '--yes', '-f', file));
  await others('active');
}

export function engineSteps(cluster: SlowCluster): void {
  const { worker, shoal, running, elsewhere, page } = toolsOf(cluster);
  beforeAll(() => deploy(cluster));
  afterAll(async () => {
    await shoal('stack rm --volumes --yes hurt');
    await worker().engine.halt('SIGTERM');
    await worker().engine.start({ args: [] });
    await vi.waitFor(async () => expect(await shoal('status')).toContain('No problems'), {
      ...soon,
      interval: 2000,
    });
  });

  test('lets a stand-in serve for a site that has died with its engine', async () => {
    const before = await running('');
    const startMs = Date.now();
    await worker().engine.halt('SIGTERM');
    try {
      await expect.poll(page, soon).toBeDefined();
      console.log(`the site was down for ${Date.now() - startMs} ms\n${await shoal('status')}`);
      expect(await elsewhere()).toEqual(['hurt_web']);
    } finally {
      await worker().engine.start({ args: ['--live-restore'] });
    }
    await expect.poll(elsewhere, soon).toEqual([]);
    await expect.poll(() => running(''), soon).toBe(before);
  });

  test('leaves containers alone that outlive their engine', async () => {
    const before = await running('');
    await worker().engine.halt('SIGTERM');
    try {
      await sleep(9000);
      expect(await elsewhere()).toEqual([]);
      expect(await page()).toBeDefined();
    } finally {
      await worker().engine.start();
    }
    expect(await running('')).toBe(before);
  });

  test('replaces a container that the engine refuses, unless it holds a database', () =>
    refuseStarts(cluster));
}

async function refuseStarts(cluster: SlowCluster): Promise<void> {
  const { worker, shoal, engine, running } = toolsOf(cluster);
  const files = await running('files');
  const db = await running('db');
  const starts = (await engine(`exec ${files} cat /data/starts`)).split('\n');
  const root = join(dirname(worker().engine.socketPath), 'exec/containerd/daemon');
  const inside = (script: string) =>
    worker().engine.exec('sh', [
      '-ec',
      `cd ${root}/*.v2.task/moby; for id in ${files} ${db}; do ${script}; done`,
    ]);
  // containerd cannot delete a bundle that holds a mount point, and then cannot create it again.
  await inside('mkdir $id/stuck; mount -t tmpfs stuck $id/stuck; mkdir -p .$id/stuck');
  try {
    const startMs = Date.now();
    await engine(`kill ${files} ${db}`);
    await expect.poll(() => running('files'), soon).toMatch(new RegExp(`^(?!${files}).`));
    console.log(`the container was replaced after ${Date.now() - startMs} ms`);
    const read = async () => engine(`exec ${await running('files')} cat /data/starts`);
    await expect.poll(read, soon).toBe([...starts, starts[0]].join('\n'));
    const slowly = { ...soon, interval: 3000 };
    await expect.poll(() => shoal('status'), slowly).toContain(`docker rm ${files.slice(0, 12)}`);
    const status = await shoal('status');
    console.log(status);
    expect(status).toContain('holds SQLite data outside its volumes (/app/shop.db)');
  } finally {
    await inside('umount $id/stuck; rm -r $id .$id');
  }
  await engine(`rm ${files}`);
  await expect.poll(() => running('db'), soon).toBe(db);
}
