/**
 * One short pass through what the README promises, with the built package on a laptop and on servers with systemd.
 * The steps run in order. The files servers*.long.test.ts have the variants and the faults.
 */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import { Registry } from '../integration/lib/registry.ts';
import type { Server } from '../integration/testbed/server.ts';
import { outputOf } from './lib/clients.ts';
import { sharedServers } from './servers/cluster.ts';
import { mirrorAddress, useMirror } from './servers/example-images.ts';
import { installOnLaptop } from './servers/laptop.ts';

const patience = { timeout: 120_000, interval: 1000 };
const image = `${mirrorAddress}/busybox`;
const port = 8000;
const repository = '/mnt/share/backups --password-file ~/password';

/** `web` forwards each connection to `db`, which serves its volume from another node. */
const project = {
  Dockerfile: `FROM ${image}\nCOPY version /\n`,
  version: 'one\n',
  key: 'sesame\n',
  'site.conf': 'mounted\n',
  'compose.yaml': `
x-shoal: { cluster: production }
services:
  web:
    build: .
    command: busybox nc -ll -p 80 -e busybox nc db 80
    stop_signal: KILL
    restart: always
    ports: ['${port}:80']
    depends_on: [db]
    secrets: [key]
    volumes: ['./site.conf:/site.conf:ro']
    deploy: { placement: { constraints: [node.hostname == s2] } }
  db:
    image: ${image}
    command: sh -c 'echo listening >&2; exec httpd -f -h /data'
    stop_signal: KILL
    restart: always
    volumes: ['data:/data']
    deploy: { placement: { constraints: [node.hostname == s3] } }
volumes:
  data:
secrets:
  key: { file: ./key }
`,
};

// Only s1 is blank, because installing an engine takes long.
const servers = sharedServers([{}, { hasEngine: true, firewall: 'ufw' }, { hasEngine: true }]);
let running: readonly Server[];
let unlockKey: string;
let hasFailed = false;

/** Runs a script in the project's directory on the laptop, which has no engine. */
const run = (script: string) =>
  servers.bed.laptop('env', 'DOCKER_HOST=unix:///nonexistent', 'sh', '-ec', `cd ~/shop; ${script}`);
const must = async (script: string) => outputOf(await run(script));
const hosts = () => running.map(({ destination }) => destination).join(' ');

async function expectServed(rows: string) {
  for (const server of running)
    await expect.poll(() => servers.bed.curl(server, port, '/rows'), patience).toBe(rows);
}

async function expectHealthy() {
  await expect.poll(() => must('shoal status --check'), patience).toBeDefined();
}

beforeAll(async () => {
  const { bed } = servers;
  running = [...bed.all];
  await Promise.all([installOnLaptop(bed), ...running.map(useMirror)]);
  await mkdir(join(bed.home, 'shop'));
  for (const [name, text] of Object.entries(project))
    await writeFile(join(bed.home, 'shop', name), text);
}, 600_000);

beforeAll(async () => {
  const registry = await Registry.start(servers.bed.namespaces, { address: mirrorAddress });
  return () => registry[Symbol.asyncDispose]();
});

beforeEach(({ onTestFailed, skip }) => {
  skip(hasFailed, 'an earlier step has failed');
  onTestFailed(async () => {
    hasFailed = true;
    for (const server of running)
      console.log((await server.sh('journalctl -u shoal -n 40; shoal status 2>&1')).stdout);
  });
});

describe('the package', { timeout: 600_000 }, () => {
  test('makes an encrypted cluster of three managers over ssh', async () => {
    expect(await must(`shoal cluster up --yes --api --name production ${hosts()}`)).toContain(
      'Checks of 3 nodes',
    );
    expect((await must('shoal encryption status')).match(/^s\d .* encrypted/gm)).toHaveLength(3);
    expect(await must('shoal node ls --format {{.Hostname}}:{{.ManagerStatus}}')).toMatch(
      /^s1:\w+\ns2:\w+\ns3:\w+$/,
    );
    for (const server of running) {
      expect(await server.must('dpkg --verify shoal; systemctl is-enabled shoal')).toBe('enabled');
      expect(await server.must('journalctl -o cat | grep -c SWMTKN || true')).toBe('0');
    }
  });

  test('builds and starts a project, which serves across the nodes', async () => {
    await loadBusyboxImage(running[0].engineSocket);
    await running[0].must('docker tag "$1" "$2"; docker push -q "$2"', busyboxImage, image);
    await must('shoal compose build; shoal compose up -d');
    await must('echo first | shoal compose exec -T db sh -c "cat >/data/rows"');
    await expectServed('first');
  });

  test("reaches the project's cluster from another context, and refuses another cluster", async () => {
    const plan =
      await must(`shoal context create unused unix:///nonexistent; shoal context use unused
      shoal deploy --plan; shoal context use production; shoal context rm unused`);
    expect(plan).toContain('Plan for shop on the cluster production:');
    await must('shoal cluster rename staging');
    expect(await run('shoal --context production compose down')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('leads to the cluster staging'),
    });
    await must('shoal cluster rename production');
  });

  test("runs Compose's other verbs", async () => {
    expect(await must('shoal compose ps --format {{.Service}}:{{.Node}}')).toBe('db:s3\nweb:s2');
    expect(await must('shoal compose logs db')).toContain('listening');
    expect(
      await run('shoal compose run --rm -T web sh -c "wget -qO- db/rows; exit 7"'),
    ).toMatchObject({ code: 7, stdout: 'first' });
    await must('shoal compose cp version db:/kept; shoal compose stop');
    expect(await must('shoal compose ps -a --format {{.Status}}')).toBe('stopped\nstopped');
    await must('shoal compose start; shoal compose restart db; shoal compose pull db');
    expect(await must('shoal compose cp db:/kept ~/kept >&2; cat ~/kept')).toBe('one');
    await must('shoal compose down');
    expect(await must('shoal service ls -q')).toBe('');
    await must('shoal compose up -d');
    await expectServed('first');
  });

  test('is not restarted by a needrestart that is installed later', async () => {
    const daemon = () => running[0].must('systemctl show -p MainPID shoal');
    const before = await daemon();
    const output = await running[0].must(`exec 2>&1
      DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends needrestart >/dev/null
      library=$(realpath /usr/lib/*/libstdc++.so.6)
      cp "$library" "$library.dpkg-new"; mv "$library.dpkg-new" "$library"
      needrestart -l -r a`);
    expect(output).toMatch(/being deferred:.*systemctl restart shoal\.service/s);
    expect(await daemon()).toBe(before);
  });

  test('checks input as its source does', async () => {
    const mail = '--type email --from a@example.com --to b@example.com';
    expect(await run(`shoal notify add ops ${mail} smtp://me:sure100%@127.0.0.1`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('invalid percent-encoding'),
    });
  });

  test('locks a manager at its restart, and unlocks it later', async () => {
    await running[0].must('docker -H unix:///run/shoal.sock swarm update --autolock=true');
    unlockKey = await must('shoal unlock-key -q');
    await running[0].must('systemctl restart shoal');
    // Release 0.3.0 could be unlocked only in the daemon's first three seconds.
    await sleep(5000);
    expect((await running[0].shoal('node', 'ls')).stderr).toContain('needs to be unlocked');
    await expectServed('first');
    await must(`echo ${unlockKey} | shoal unlock`);
    await expect.poll(() => running[0].must('shoal status --check'), patience).toBeDefined();
  });

  test("reports its proxy's replaced library as a risk, and the remedy cures that", async () => {
    const risk = async () =>
      JSON.parse(await must('shoal risk ls --json')).find(({ Kind }) => Kind === 'reboot-due');
    await expect.poll(async () => (await risk())?.Cause, patience).toMatch(/on s1 .*\(libstdc/);
    await expectHealthy();
    await must(`${/"(.*)"/.exec((await risk()).Remedy)[1]} --yes`);
    expect(await risk()).toBeUndefined();
    await expectServed('first');
  });

  test('lets a stack token deploy its own stack, and no other', async () => {
    const token = await must(
      'shoal ca >~/ca.pem; shoal token create -q --role operator --stack shop ci',
    );
    // This manager has a firewall.
    const shoal = `SHOAL_HOST=tcp://${running[1].address}:2376 SHOAL_CA_FILE=~/ca.pem SHOAL_TOKEN=${token} shoal`;
    // A pipeline builds on an engine of its own.
    const deploy = `DOCKER_HOST=unix://${running[0].engineSocket} ${shoal} deploy`;
    expect(await must(`echo two >version; ${deploy} 2>&1`)).toContain('succeeded');
    expect(await must(`${shoal} compose exec -T web cat /version`)).toBe('two');
    expect(await run(`${deploy} other`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('limited to the stack shop'),
    });
  });
});

describe('the cluster', { timeout: 600_000 }, () => {
  test('is backed up', async () => {
    await mkdir(join(servers.bed.share, 'backups'));
    await must(`echo second | shoal compose exec -T db sh -c "cat >>/data/rows"
      echo master password >~/password; shoal volume repository set ${repository} --schedule @yearly`);
    expect(await must('shoal volume backup shop_data')).toContain('Stored snapshot');
  });

  test('is lost with the checkout, and comes back on other servers with one command', async () => {
    const { bed } = servers;
    await Promise.all(running.map((server) => server.close()));
    for (const name of Object.keys(project)) await rm(join(bed.home, 'shop', name));
    running = await Promise.all([bed.add({ hasEngine: true }), bed.add({ hasEngine: true })]);
    await Promise.all(running.map(useMirror));
    expect(await must(`shoal cluster up --yes --restore ${repository} ${hosts()} 2>&1`)).toContain(
      unlockKey,
    );
    for (const server of running) await server.must('docker system prune -af');
    await expectServed('first\nsecond');
    expect(await must('shoal status')).toMatch(/^Cluster +production\n/);
    expect(await must('shoal exec shop_web cat /version /site.conf /run/secrets/key')).toBe(
      'two\nmounted\nsesame',
    );
    expect((await must('shoal encryption status')).match(/^s\d .* encrypted/gm)).toHaveLength(2);
    await expectHealthy();
    await must('shoal stack rollback --yes shop');
    expect(await must('shoal exec shop_web cat /version')).toBe('one');
  });

  test('leaves no setting for needrestart after the removal of the package', async () => {
    const list = 'find /etc -path "*needrestart*" -type f';
    expect(await running[1].must(list)).toBe('/etc/needrestart/conf.d/shoal.conf');
    expect(await running[1].must(`dpkg --remove shoal >/dev/null; ${list}`)).toBe('');
  });
});
