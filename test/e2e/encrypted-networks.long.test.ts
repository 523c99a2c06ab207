// An encrypted and a plain network on two real hosts, with a packet capture on the cable between them. The steps run in order.
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { capture } from './lib/capture.ts';
import { runCommand } from './lib/clients.ts';

const soon = { timeout: 45_000, interval: 300 };
const marker = 'MARKER-OF-THE-REQUEST';
let bed, manager, worker;

const docker = (host, line) => host.mustDocker(...line.split(' '));
const sh = async (host, script) => (await host.engine.exec('sh', ['-ec', script])).stdout.trim();
const inside = async (container, script) =>
  (await manager.dockerOfEngine('exec', container, 'sh', '-c', script)).stdout;

/**
 * Sends a request with the marker text from a container on the manager. The response names the
 * server's host.
 */
const ask = (container, target) =>
  inside(
    container,
    `echo -e 'GET / HTTP/1.0\\r\\nX: ${marker}\\r\\n\\r' | busybox nc -w 2 ${target} 80`,
  );

const deviceOf = (host) => sh(host, `ip -o link | grep -o ' shwg-[a-z0-9]*:' | tr -d ' :'`);

/** Returns the pid that holds the host's WireGuard port, or 0. */
const wireGuardPid = async (host) =>
  Number(/pid=(\d+)/.exec(await sh(host, 'ss -Hulnp sport = :4790'))?.[1] ?? 0);

/** Captures all packets on the manager's network link while `work` runs. */
async function captured(work) {
  const wire = await capture(bed.outside, 'host1', async () => {
    await work();
    // The capture is complete once a later packet has made its round trip.
    expect(await manager.reaches(worker.address)).toBe(true);
  });
  return wire.toString('latin1');
}

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 2, withDaemons: false });
  [manager, worker] = bed.hosts;
  // Disable the `wg` program with a bind mount, which only the worker's mount namespace sees.
  await sh(worker, 'mount --bind /dev/null "$(command -v wg)"');
  for (const host of bed.hosts) {
    await sh(host, 'sysctl -w net.ipv4.conf.all.rp_filter=1; iptables -P FORWARD DROP');
    await host.startDaemon();
    await loadBusyboxImage(host.engine.socketPath);
  }
  await Swarm.form(shoalSwarm, [manager], [worker]);
  const create = 'network create -d overlay --attachable --subnet';
  await docker(manager, `${create} 10.201.0.0/24 plain`);
  await docker(manager, `${create} 10.202.0.0/24 --opt encrypted vault`);
  for (const name of ['plain', 'vault']) {
    const flags = `--network ${name} --hostname ${name}-server --constraint node.role==worker`;
    await docker(manager, `service create -d --name ${name}-web ${flags} ${bed.image}`);
    await docker(
      manager,
      `run -d --init --name ${name} --network ${name} ${busyboxImage} sleep 999`,
    );
  }
});

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
});

test('a node without wg refuses tasks and containers with the reason, until it has the tool', async () => {
  await expect
    .poll(() => docker(manager, 'service ps --no-trunc vault-web'), soon)
    .toContain('encrypted networks not supported on 1 node: the wg command');
  const run = await worker.docker('run', '--rm', '--network', 'vault', busyboxImage, 'true');
  expect(run.stderr).toContain('encryption is not available: the wg command');
  const info = await worker.docker('info');
  expect(info.stdout + info.stderr).toContain('cannot run encrypted networks: the wg command');
  await sh(worker, 'umount /usr/bin/wg');
  await expect.poll(() => ask('vault', 'vault-web'), soon).toContain('vault-server');
});

test('the cable shows the text of the plain network and not that of the encrypted one', async () => {
  const plain = await captured(async () => {
    expect(await ask('plain', 'plain-web')).toContain('plain-server');
  });
  expect(plain).toContain(marker);
  expect(plain).toContain('plain-server');
  const vault = await captured(async () => {
    for (const name of ['vault-web', 'tasks.vault-web'])
      expect(await ask('vault', name)).toContain('vault-server');
  });
  expect(vault).not.toContain(marker);
  expect(vault).not.toContain('vault-server');
});

test('packets of the full MTU pass, and the key is private', async () => {
  expect(await inside('vault', 'cat /sys/class/net/eth0/mtu')).toBe('1390');
  expect(await inside('vault', 'busybox ping -c 1 -W 5 -s 1362 tasks.vault-web')).toContain(
    ' 0% packet loss',
  );
  const path = `${manager.node.dataRoot}/worker/wireguard.key`;
  expect((await stat(path)).mode & 0o777).toBe(0o600);
  const key = (await readFile(path, 'utf8')).trim();
  expect(await readFile(manager.node.logPath, 'utf8')).not.toContain(key);
});

test('shoal network create takes the option, and shoal doctor finds the WireGuard port open', async () => {
  expect((await manager.shoal('network', 'create', '--opt', 'encrypted', 'other')).code).toBe(0);
  const shown = JSON.parse(await docker(manager, 'network inspect other'));
  expect(shown[0].Options).toMatchObject({ encrypted: '' });
  const { stdout } = await manager.shoal('doctor');
  expect(stdout).toContain('Checks of 2 nodes');
  expect(stdout).not.toMatch(/^(FAIL|WARN|SKIP) .*(data-ports|kernel|rules)/m);
});

test('a firewall that rejects decrypted packets does not quote them in clear', async () => {
  await sh(worker, 'iptables -I INPUT -i shwg-+ -j REJECT');
  const wire = await captured(() =>
    inside('vault', 'busybox ping -c 2 -W 1 -p 5a tasks.vault-web'),
  );
  const counters = await sh(worker, 'iptables -vS INPUT; iptables -D INPUT -i shwg-+ -j REJECT');
  expect(counters).toMatch(/shwg-\+ -c [1-9]/);
  expect(wire).not.toContain('Z'.repeat(16));
});

test('clear packets for the encrypted network are dropped', async () => {
  const address = await docker(
    manager,
    'inspect -f {{.NetworkSettings.Networks.vault.IPAddress}} vault',
  );
  const echoes = () => inside('vault', `busybox awk '/^Icmp: [0-9]/ { print $2 }' /proc/net/snmp`);
  const tunnel = await sh(
    manager,
    `ip -o -4 address show shvx | grep -o 'inet [0-9.]*' | cut -c6-`,
  );
  const mac = await sh(manager, `ip -o link show shvxe | grep -o 'ether [^ ]*' | cut -c7-`);
  /**
   * True if a ping from the worker arrives after the worker's own firewall guard is bypassed and
   * its route is replaced.
   */
  const arrives = async (device) => {
    const before = await echoes();
    await sh(worker, `ip route replace ${address} via ${tunnel} dev ${device} onlink`);
    await runCommand(
      [...worker.engine.inside, 'busybox', 'ping', '-c', '1', '-W', '1', address],
      {},
    );
    return (await echoes()) !== before;
  };
  worker.pause();
  await sh(worker, 'nft flush chain ip shoal encrypted_postrouting');
  const results = { plainDevice: await arrives('shvx'), wireGuard: await arrives('shvxe') };
  await sh(
    worker,
    `source=$(ip -o -4 address show shvx | grep -o 'inet [0-9.]*' | cut -c6-)
    ip link del shvxe
    ip link add shvxe up type vxlan id 4243 dstport 4789 remote ${manager.address}
    ip address add $source/32 dev shvxe
    ip neigh replace ${tunnel} lladdr ${mac} dev shvxe`,
  );
  const outsideWireGuard = await arrives('shvxe');
  worker.resume();
  expect({ ...results, outsideWireGuard }).toEqual({
    plainDevice: false,
    wireGuard: true,
    outsideWireGuard: false,
  });
  await expect.poll(() => ask('vault', 'vault-web'), soon).toContain('vault-server');
});

test('WireGuard outlives the daemon, and the next daemon adopts it', async () => {
  const pid = await wireGuardPid(manager);
  const pings = inside('vault', 'busybox ping -c 40 -i 0.2 tasks.vault-web');
  await manager.kill();
  expect(await ask('vault', 'vault-web')).toContain('vault-server');
  await manager.startDaemon();
  expect(await pings).toContain(' 0% packet loss');
  expect(await wireGuardPid(manager)).toBe(pid);
});

test('nothing leaks while WireGuard is down, and the daemon brings it back', async () => {
  const address = /\d+\.\d+\.\d+\.\d+/.exec(
    await inside('vault', 'busybox ping -c 1 tasks.vault-web'),
  )[0];
  const wire = await captured(async () => {
    manager.pause();
    await endWireGuard(manager);
    for (const target of ['vault-web', address]) {
      expect(await inside('vault', `busybox ping -c 2 -W 1 -p 5a ${target}`)).toContain(
        '100% packet loss',
      );
      expect(await ask('vault', target)).toBe('');
    }
    expect(await ask('plain', 'plain-web')).toContain('plain-server');
    manager.resume();
    await expect.poll(() => ask('vault', 'vault-web'), soon).toContain('vault-server');
    await endWireGuard(worker);
    await expect.poll(() => ask('vault', 'vault-web'), soon).toContain('vault-server');
  });
  expect(wire).toContain('plain-server');
  expect(wire).not.toContain('vault-server');
  expect(wire).not.toContain('Z'.repeat(16));
});

test('shoal status names a closed WireGuard port until it opens', async () => {
  const status = async () => (await manager.shoal('status')).stdout;
  const rule = 'INPUT -p udp --dport 4790 -j DROP';
  expect(await status()).not.toContain('does not pass');
  await sh(worker, `iptables -I ${rule}`);
  try {
    // New devices have no session; the old one would take three minutes to expire.
    for (const host of bed.hosts) await endWireGuard(host);
    await expect
      .poll(status, { timeout: 75_000, interval: 2000 })
      .toContain(
        `node ${worker.name} exchanges no traffic of encrypted networks with ${manager.name}`,
      );
    expect(await status()).toContain('allow 4790/udp');
    expect(await ask('plain', 'plain-web')).toContain('plain-server');
  } finally {
    await sh(worker, `iptables -D ${rule}`);
  }
  await expect.poll(status, soon).not.toContain('does not pass');
  await expect.poll(() => ask('vault', 'vault-web'), soon).toContain('vault-server');
}, 180_000);

test('published ports work for a task on an encrypted network, also from that network', async () => {
  await docker(manager, 'service update -d --publish-add 8080:80 vault-web');
  await expect.poll(() => bed.curl(manager, 8080), soon).toContain('vault-server');
  const request = `echo -e 'GET / HTTP/1.0\\r\\n\\r' | busybox nc -w 2 ${manager.address} 8080`;
  expect(await inside('vault', request)).toContain('vault-server');
  expect(await ask('vault', 'vault-web')).toContain('vault-server');
});

test('a leave removes the devices, the process, its socket and the key', async () => {
  const device = await deviceOf(worker);
  await docker(worker, 'swarm leave');
  expect(await sh(worker, 'ip link; ip route show table all')).not.toMatch(/shwg|shvx/);
  await expect.poll(() => wireGuardPid(worker), soon).toBe(0);
  await expect.poll(() => existsSync(`/var/run/wireguard/${device}.sock`), soon).toBe(false);
  expect(existsSync(`${worker.node.dataRoot}/worker/wireguard.key`)).toBe(false);
});

/** Kills the host's wireguard-go. The kernel's WireGuard has no process, and loses its device instead. */
async function endWireGuard(host) {
  const pid = await wireGuardPid(host);
  if (pid > 0) process.kill(pid, 'SIGKILL');
  else await sh(host, `ip link del dev ${await deviceOf(host)}`);
}
