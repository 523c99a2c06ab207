/** iperf3 between tasks on two hosts of an encrypted cluster, against a bare WireGuard tunnel between the same hosts. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';

import { outputOf, runCommand } from '../../e2e/lib/clients.ts';
import { eventually } from '../../e2e/lib/shoal-node.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { median } from '../cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const rounds = isFull ? 9 : 3;

const sh = async (host, script) => (await host.engine.exec('sh', ['-ec', script])).stdout.trim();

/** Connects the hosts by WireGuard with its default settings. @returns both ends */
async function bareTunnel(hosts, stack) {
  const ends = [];
  for (const host of hosts) {
    const device = `bare${process.pid}-${host.number}`;
    const address = `192.168.99.${host.number}`;
    await sh(host, `ip link add ${device} type wireguard || wireguard-go ${device}`);
    stack.defer(() => sh(host, `ip link del ${device}`));
    const key = await sh(
      host,
      `wg genkey | wg set ${device} private-key /dev/stdin listen-port 51820
      ip address add ${address}/24 dev ${device}; ip link set ${device} up; wg show ${device} public-key`,
    );
    ends.push({ host, device, address, key, inside: host.engine.inside });
  }
  for (const [own, { key, host, address }] of [ends, ends.toReversed()])
    await sh(
      own.host,
      `wg set ${own.device} peer ${key} endpoint ${host.address}:51820 allowed-ips ${address}`,
    );
  return ends;
}

async function taskOn(host) {
  const running = async () => (await host.mustDocker('ps', '-q')) || undefined;
  const id = await eventually(`a task runs on ${host.name}`, running, 60_000);
  const format = '{{.State.Pid}} {{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
  const [pid, address] = (await host.mustDocker('inspect', '-f', format, id)).split(' ');
  return { address, inside: ['nsenter', '-t', pid, '-n'] };
}

async function megabits([client, server]) {
  const [program, ...prefix] = server.inside;
  using sink = spawn(program, [...prefix, 'iperf3', '-s', '-1', '--forceflush']);
  await once(sink.stdout, 'data');
  const result = await runCommand(
    [...client.inside, 'iperf3', '-J', '-t', '3', '-c', server.address],
    {},
  );
  return JSON.parse(outputOf(result)).end.sum_received.bits_per_second / 1e6;
}

test('throughput between tasks, against bare WireGuard', async () => {
  await using bed = await Testbed.start({ hosts: 2 });
  await using stack = new AsyncDisposableStack();
  const [manager, worker] = bed.hosts;
  await Swarm.form(shoalSwarm, [manager], [worker]);
  outputOf(await manager.shoal('encryption', 'on'));
  await manager.mustDocker('network', 'create', '-d', 'overlay', 'net');
  await manager.mustDocker(
    ...'service create -d --mode global --network net'.split(' '),
    bed.image,
  );
  const tasks = await Promise.all(bed.hosts.map(taskOn));
  const bare = await bareTunnel(bed.hosts, stack);
  const rates = { bare: [], tasks: [] };
  for (let round = 0; round < rounds; round += 1) {
    rates.bare.push(await megabits(bare));
    rates.tasks.push(await megabits(tasks));
  }
  const ofTasks = median(rates.tasks);
  const ofBare = median(rates.bare);
  console.log(
    `tasks ${ofTasks.toFixed(0)} Mbit/s, bare WireGuard ${ofBare.toFixed(0)} Mbit/s: ${(ofTasks / ofBare).toFixed(2)} x (target 0.9)`,
  );
  expect(Math.min(ofTasks, ofBare)).toBeGreaterThan(0);
});
