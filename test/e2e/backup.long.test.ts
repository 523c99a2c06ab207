/** Three real hosts: the only manager is lost, and its backup is restored on a host with another address. The worker's containers keep running. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import { Testbed } from '../integration/testbed/testbed.ts';

const patiently = { timeout: 60_000, interval: 250 };

let bed: Testbed;

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 3 });
}, 120_000);

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
}, 60_000);

async function shoal(host: Host, line: string): Promise<string> {
  const result = await host.shoal(...line.split(' '));
  expect(result).toMatchObject({ code: 0 });
  return result.stdout.trim();
}

test(
  "a restore on another address leaves a worker's containers running",
  { timeout: 180_000 },
  async () => {
    const [old, worker, fresh] = bed.hosts;
    const [keyFile, file] = ['key.txt', 'backup.age'].map((name) => join(old.node.directory, name));
    execFileSync('age-keygen', ['-o', keyFile], { stdio: 'ignore' });
    const recipient = execFileSync('age-keygen', ['-y', keyFile]).toString().trim();
    await shoal(old, `init --advertise-addr ${old.address}`);
    await shoal(
      worker,
      `join --token ${await shoal(old, 'join-token -q worker')} ${old.address}:2377`,
    );
    await shoal(old, `node update --label-add tier=web ${worker.name}`);
    await shoal(old, 'network create back');
    await old.api('POST', '/secrets/create', { Name: 'db', Data: btoa('the password') });
    const flags =
      '--replicas 2 -p 8080:80 --network back --secret db --constraint node.labels.tier==web';
    await shoal(old, `service create --name web ${flags} ${bed.image}`);
    const before = await worker.containers();
    expect(before.filter(({ isRunning }) => isRunning)).toHaveLength(2);
    await shoal(old, `backup --recipient ${recipient} ${file}`);
    await old.powerOff();

    await shoal(fresh, `restore --advertise-addr ${fresh.address} --identity ${keyFile} ${file}`);
    const workerRow = () => shoal(fresh, `node inspect --pretty ${worker.name}`);
    expect(await workerRow()).toContain('Disconnected');
    await worker.stop();
    expect(await bed.curl(worker, 8080)).toBeDefined();
    await worker.startDaemon({ '--managers': `${fresh.address}:2377` });
    await expect.poll(workerRow, patiently).toContain('Ready');
    await expect.poll(() => bed.curl(fresh, 8080), patiently).toBeDefined();

    await shoal(fresh, `node rm ${old.name}`);
    await shoal(fresh, 'service scale web=3');
    expect((await shoal(fresh, `node ps -q ${worker.name}`)).split('\n')).toHaveLength(3);
    const after = await worker.containers();
    expect(after).toEqual(expect.arrayContaining([...before]));
    const added = after.find(({ id }) => !before.some((container) => container.id === id));
    const pid = await worker.mustDocker('inspect', '-f', '{{.State.Pid}}', added.id);
    const { stdout } = await worker.engine.exec('cat', [`/proc/${pid}/root/run/secrets/db`]);
    expect(stdout).toBe('the password');
  },
);

test(
  'a manager that joins again after a restore brings its images and its data, and its old entry can go',
  { timeout: 240_000 },
  async () => {
    const [first, , second] = bed.hosts;
    const [keyFile, file] = ['key.txt', 'backup.age'].map((name) =>
      join(first.node.directory, name),
    );
    const recipient = execFileSync('age-keygen', ['-y', keyFile]).toString().trim();
    await loadBusyboxImage(second.engine.socketPath);
    await second.mustDocker('tag', busyboxImage, 'app:1');
    await shoal(second, 'push --copies 1 app:1');
    await shoal(second, `node update --label-add tier=db ${second.name}`);
    const create = 'service create --stop-signal KILL --update-monitor 100ms --name';
    const db = 'db --mount src=rows,dst=/data --constraint node.labels.tier==db app:1 sh -c';
    const script = 'echo row >>/data/rows; echo rows: $(cat /data/rows); exec sleep 3600';
    expect(await second.shoal(...`${create} ${db}`.split(' '), script)).toMatchObject({ code: 0 });
    await shoal(second, `backup --recipient ${recipient} ${file}`);
    await shoal(second, 'leave --force');

    await first.powerOn();
    await shoal(first, 'leave --force');
    await shoal(first, `restore --advertise-addr ${first.address} --identity ${keyFile} ${file}`);
    const token = await shoal(first, 'join-token -q worker');
    await shoal(second, `join --token ${token} ${first.address}:2377`);
    await expect.poll(() => shoal(first, 'status'), patiently).toContain('n3 has joined again');
    expect(await first.docker('node', 'rm', 'n3')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('has the labels tier=db'),
    });
    await shoal(first, 'node update --label-add tier=db n3');
    const logs = async () => (await first.docker('service', 'logs', '--raw', 'db')).stdout;
    await expect.poll(logs, patiently).toBe('rows: row row');
    await first.mustDocker('node', 'rm', 'n3');
    const nodes = await first.mustDocker('node', 'ls', '--format', '{{.Hostname}} {{.Status}}');
    expect(nodes.match(/^n3 .*/gm)).toEqual(['n3 Ready']);
    expect(await first.mustDocker('service', 'logs', '--raw', 'db')).toBe('rows: row row');
    expect(await shoal(first, 'volume ls')).toMatch(/^rows +n3 +exclusive/m);
    await shoal(first, `${create} app --constraint node.hostname==n1 app:1 sleep 3600`);
  },
);
