import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Server } from '../../integration/testbed/server.ts';
import { root } from '../../tidy/repository.ts';
import { outputOf } from '../lib/clients.ts';
import type { SharedServers } from './cluster.ts';
import { installOnLaptop } from './laptop.ts';

const limitMs = 400_000;
const port = 8160;

/** `web` on s1 serves what it fetches from `text`, which runs on the two servers with firewalls. */
const composeFile = `
services:
  web:
    image: ${busyboxImage}
    entrypoint: [sh, -c, 'mkdir /www; httpd -h /www; while :; do wget -qO /next http://text && mv /next /www/index.html; sleep 0.1; done']
    stop_signal: KILL
    ports: ['${port}:80']
    deploy: { placement: { constraints: [node.hostname == s1] } }
  text:
    image: ${busyboxImage}
    entrypoint: [sh, -c, 'mkdir /www; hostname >/www/index.html; exec httpd -f -h /www']
    hostname: '{{.Node.Hostname}}'
    stop_signal: KILL
    deploy: { mode: global, placement: { constraints: [node.hostname != s1] } }
`;

/** The stored rules of the server's firewall. */
const firewallRules = 'ufw show added; cat /etc/firewalld/zones/*.xml 2>/dev/null || true';

const nodes = 'shoal node ls --format {{.Hostname}}:{{.Status}}';

/** Lets `up` fail on all servers but the first, and then removes the cause. */
async function failJoins([first, ...others], up) {
  // The managers admit such a host, which then cannot store its identity.
  const obstacle = '/var/lib/shoal/node/identity.json.new';
  const dropIn = '/etc/systemd/system/shoal.service.d/obstacle.conf';
  for (const server of others)
    await server.must(`mkdir -p $(dirname ${dropIn})
          printf '[Service]\\nExecStartPost=mkdir -p ${obstacle}/full\\n' >${dropIn}`);
  const failed = await up();
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining('identity.json') });
  expect((await first.must(nodes)).match(/^:/gm)).toHaveLength(2);

  for (const server of others) await server.must(`rm ${dropIn}; systemctl daemon-reload`);
  // A restart loses the key with which the next join would take over the entry.
  await others[0].must('systemctl restart shoal');
}

/** Leaves a cluster of three managers. The laptop's `shoal` is an installed package, and its current context is the cluster. */
export function upSteps(servers: SharedServers): void {
  const up = (...args: readonly string[]) => servers.bed.laptop('shoal', 'cluster', 'up', ...args);
  const destinations = (): string[] => servers.bed.all.map(({ destination }) => destination);
  const shoal = async (...args: readonly string[]): Promise<string> =>
    outputOf(await servers.bed.laptop('shoal', ...args));

  describe('cluster up', { timeout: limitMs }, () => {
    beforeAll(() => installOnLaptop(servers.bed));

    test('names the cause of each unusable host, and changes none', async () => {
      const { bed } = servers;
      const [first = '', second, third] = bed.all.map(({ address }) => address);
      const hosts = [`root@${first}`, `admin@${first}`, `guest@${second}`, `nobody@${third}`];
      const { code, stderr } = await up('--yes', ...hosts, `admin@${first}:2222`);
      expect(code).toBe(1);
      for (const cause of ['same machine', 'sudo failed', 'refused the login', 'cannot connect'])
        expect(stderr).toContain(cause);
      expect((await bed.server(1).sh('command -v shoal dockerd')).stdout).toBe('');
    });

    test("refuses a host with the unit of Docker's snap", async () => {
      const server = servers.bed.server(1);
      await server.must('systemd-run -q --unit snap.docker.dockerd sleep 999');
      const { code, stderr } = await up('--yes', server.destination);
      await server.must('systemctl stop snap.docker.dockerd');
      expect([code, stderr]).toEqual([1, expect.stringContaining('Docker comes from a snap')]);
    });

    test('makes a cluster of fresh servers, with no extra node after two failed joins', async () => {
      const first = servers.bed.server(1);
      await failJoins(servers.bed.all, () => up('--yes', ...destinations()));
      expect(outputOf(await up('--yes', ...destinations()))).toContain('Checks of 3 nodes');
      expect(await first.must(nodes)).toBe('s1:Ready\ns2:Ready\ns3:Ready');
      await first.must('shoal status --check');
    });

    test('opens the ports to the other nodes only', async () => {
      const { bed } = servers;
      const connects = async ({ address }: Server): Promise<boolean> =>
        (await bed.laptop('timeout', '2', 'bash', '-c', `: </dev/tcp/${address}/2377`)).code === 0;
      expect(await Promise.all(bed.all.map(connects))).toEqual([true, false, false]);
      for (const number of [2, 3])
        expect(await bed.server(number).must(firewallRules)).toContain(bed.server(1).address);
    });

    test('changes nothing the second time', async () => {
      const script = `systemctl show -p MainPID shoal docker; cksum /var/log/dpkg.log; ${firewallRules}`;
      const state = () => Promise.all(servers.bed.all.map((server) => server.must(script)));
      const before = await state();
      expect(outputOf(await up(...destinations()))).toContain('needs no change');
      expect(await state()).toEqual(before);
    });

    test('shoal deploy then serves an application across the nodes, with rotated logs', async () => {
      const { bed } = servers;
      await Promise.all(bed.all.map((server) => loadBusyboxImage(server.engineSocket)));
      const file = join(bed.home, 'compose.yaml');
      await writeFile(file, composeFile);
      await shoal('deploy', '-f', file, '-p', 'first');
      for (const server of bed.all) {
        for (const text of ['s2', 's3'])
          await expect.poll(() => bed.curl(server, port), { timeout: 60_000 }).toBe(text);
      }
      const labels = "docker -H unix:///run/shoal.sock info -f '{{.Swarm.Cluster.Spec.Labels}}'";
      expect(await bed.server(1).must(labels)).toContain('shoal.logs.rotate:all');
      await shoal('stack', 'rm', 'first');
    });
  });
}

/** Adds a fourth server, so these steps come last. */
export function growSteps(servers: SharedServers): void {
  describe('cluster up with one more host', { timeout: limitMs }, () => {
    test('adds it from a checkout, after an interrupted dpkg and while dpkg is locked', async () => {
      const { bed } = servers;
      const added = await bed.add({ firewall: 'ufw' });
      await added.must(`
        mkdir -p /tmp/slow/DEBIAN; cd /tmp/slow
        printf 'Package: slow\\nVersion: 1\\nArchitecture: all\\nMaintainer: none\\nDescription: slow\\n' >DEBIAN/control
        printf '#!/bin/sh\\nif mkdir /tmp/killed; then kill -KILL $PPID; fi\\n' >DEBIAN/postinst
        chmod +x DEBIAN/postinst; dpkg-deb -b . ../slow.deb
        ! dpkg -i ../slow.deb`);
      expect((await added.sh('apt-get install -y rsync')).stderr).toContain('was interrupted');
      // The lock lasts until a few seconds after the package has begun to arrive.
      const hold = `import fcntl, glob, time
file = open('/var/lib/dpkg/lock-frontend', 'w'); fcntl.lockf(file, fcntl.LOCK_EX)
while not glob.glob('/var/tmp/shoal-install.*'): time.sleep(0.2)
time.sleep(8)`;
      await added.must('systemd-run -q python3 -c "$1"', hold);

      const command = ['cluster', 'up', '--yes', '--context', 's1', added.destination];
      const report = outputOf(await bed.laptop(join(root, 'cli/shoal'), ...command));
      expect(report).toMatch(/s4 +\S+ +worker[^]*Checks of 4 nodes/);
      expect(await added.must('dpkg --audit')).toBe('');
      for (const number of [2, 3])
        expect(await bed.server(number).must(firewallRules)).toContain(added.address);
    });
  });
}
