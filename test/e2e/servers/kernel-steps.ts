import { beforeAll, describe, expect, test, vi } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { outsideAddress } from '../../integration/testbed/network.ts';
import { capture } from '../lib/capture.ts';
import { outputOf } from '../lib/clients.ts';
import type { SharedServers } from './cluster.ts';
import { onTerminal, password } from './laptop.ts';
import { memorySteps } from './memory-steps.ts';
import { shoalOn } from './rolling.ts';

const limitMs = 900_000;
const patience = { timeout: 120_000, interval: 2000 };
const marker = 'MARKER-OF-THE-KERNEL';
const up = 'cluster up --yes --context s1';
const lines = 5000;
const site = `mkdir -p /www/cgi-bin
  echo '#!/bin/sh
  echo; echo "$REMOTE_ADDR"; yes ${marker} | head -n ${lines}' >/www/cgi-bin/page
  chmod +x /www/cgi-bin/page; exec httpd -f -p 0.0.0.0:80 -h /www`;

async function loadImage(bed, server, machine) {
  await loadBusyboxImage(server.engineSocket);
  const copy = `ssh root@$1 docker save $3 | ssh root@$2 docker load`;
  outputOf(
    await bed.laptop('sh', '-ec', copy, 'copy', server.address, machine.address, busyboxImage),
  );
}

async function joinWithPassword(bed, machine) {
  await machine.must(
    `echo 'guest ALL=(ALL) ALL' >/etc/sudoers.d/guest; echo 'guest:${password}' | chpasswd`,
  );
  const join = async () => {
    const { code, text } = await onTerminal(bed, `shoal ${up} guest@${machine.address}`);
    if (code !== 0) console.log(text);
    expect({ code, text }).toEqual({ code: 0, text: expect.stringContaining('sudo password') });
  };
  // Under emulation, loading the kernel's modules and joining can outlast their deadlines. The next run continues.
  await vi.waitFor(join, { timeout: limitMs, interval: 5000 });
}

/** Fetches a page of many packets in both directions: through s2 from the machine, and through the machine from s2. */
const fetchPages = (bed, machine) =>
  Promise.all(
    [`${bed.server(2).address}:8181`, `${machine.address}:8182`].map(async (target) => {
      const url = `http://${target}/cgi-bin/page`;
      const [client, ...rest] = (await bed.laptop('curl', '-sm20', url)).stdout.split('\n');
      return `${client} ${rest.length}`;
    }),
  );

/** Adds a virtual machine to the encrypted cluster, and removes it. */
export function kernelSteps(servers: SharedServers): void {
  const shoal = (line, ...more) => shoalOn(servers.bed, ...line.split(' '), ...more);
  let machine;

  const pages = () => fetchPages(servers.bed, machine);
  const whole = [`${outsideAddress} ${lines}`, `${outsideAddress} ${lines}`];
  const markersBetweenNodes = async () => {
    const selection = `${machine.name} not host ${outsideAddress}`;
    const wire = await capture(servers.bed.namespaces.inside, selection, async () => {
      expect(await pages()).toEqual(whole);
    });
    return wire.toString('latin1').split(marker).length - 1;
  };

  describe('a virtual machine that imitates Ubuntu', { timeout: limitMs }, () => {
    beforeAll(async () => {
      machine = await servers.bed.addMachine();
      // An emulated machine can miss heartbeats while it starts a container.
      await servers.bed.server(1).must(heartbeat('30s'));
      return async () => {
        await machine.close();
        await shoal('service rm on-machine on-server steady');
        await shoal('node rm --force', machine.name);
        await servers.bed.server(1).must(heartbeat('5s'));
      };
    }, limitMs);

    test('confines wg, and has sudo-rs and rust-coreutils', async () => {
      const script =
        'cat /sys/kernel/security/apparmor/profiles; sudo --version 2>&1; cp --version';
      const facts = await machine.must(script);
      expect(facts).toMatch(/^wg \(enforce\)[^]*sudo-rs[^]*uutils/m);
      expect(facts).not.toContain('complain');
    });

    test('joins through sudo with and without a password, and needs no wireguard-go', async () => {
      // The profile forbids wg to list /run/wireguard.
      await machine.must('mkdir /run/wireguard; dmesg --clear');
      await joinWithPassword(servers.bed, machine);
      expect(await shoal(up, machine.destination)).toContain('needs no change');
      expect(await machine.must('ip -o link show type wireguard')).toContain('shwg-');
      expect((await machine.sh('command -v wireguard-go')).stdout).toBe('');
    });

    test("serves with the client's address, and sends nothing in clear", async () => {
      const server = servers.bed.server(2);
      await loadImage(servers.bed, server, machine);
      for (const [name, port, node] of [
        ['on-machine', 8181, machine],
        ['on-server', 8182, server],
      ]) {
        const flags = `--name ${name} -p ${port}:80 --constraint node.hostname==${node.name}`;
        await shoal(`service create -q --stop-signal KILL ${flags} ${busyboxImage} sh -c`, site);
      }
      await expect.poll(pages, patience).toEqual(whole);
      expect(await markersBetweenNodes()).toBe(0);
    });

    test('follows the switch in both directions', async () => {
      await shoal('encryption off --yes');
      expect(await markersBetweenNodes()).toBeGreaterThan(lines);
      await shoal('encryption on');
      expect(await markersBetweenNodes()).toBe(0);
    });

    memorySteps(servers, () => machine);

    test('has run nothing that AppArmor denies', async () => {
      expect((await machine.must('dmesg')).match(/apparmor="DENIED".*/g)).toBeNull();
    });
  });
}

const heartbeat = (period) =>
  `docker -H unix:///run/shoal.sock swarm update --dispatcher-heartbeat ${period}`;
