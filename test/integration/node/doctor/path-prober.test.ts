/** The doctor's UDP probes on a real kernel: a sender and a receiver in network namespaces, with a router between them. */
import { Recordings } from '../../../../node/doctor/recordings.ts';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { NodeClock } from '../../../../common/platform/clock.ts';
import { PathProber } from '../../../../node/doctor/path-prober.ts';
import { newProbeTarget, newSendProbesRequest } from '../../../../proto/gen/diagnosis.ts';
import { ProcessCommands } from '../../../../worker/network/kernel/process-commands.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { Namespaces } from '../../lib/namespaces.ts';

const signal = new AbortController().signal;
const udpHostPath = new URL('../../../../node/doctor/host/udp-host.ts', import.meta.url).pathname;
const source = '10.98.1.2';
const address = '10.98.2.2';
const port = 4789;
const full = 0xffff;
let sender: Namespaces, router: Namespaces, receiver: Namespaces;

beforeEach(async () => {
  sender = await Namespaces.hold('sender', { setUp: '' });
  receiver = await Namespaces.hold('receiver', { setUp: '' });
  router = await Namespaces.hold('router', { setUp: 'sysctl -qw net.ipv4.ip_forward=1' });
  for (const [index, host] of [sender, receiver].entries()) {
    const device = `to${index + 1}`;
    const net = `10.98.${index + 1}`;
    await sh(router, `ip link add ${device} up type veth peer name eth0 netns ${host.pid}`);
    await sh(router, `ip addr add ${net}.1/24 dev ${device}`);
    await sh(host, `ip addr add ${net}.2/24 dev eth0; ip link set eth0 up`);
    await sh(host, `ip route add default via ${net}.1`);
  }
});
afterEach(async () => {
  for (const one of [sender, router, receiver]) await one.end();
});

async function sh(host: Namespaces, script: string): Promise<string> {
  return (await host.exec('sh', ['-ec', script])).stdout;
}

/** Calls the real `udpHost` in a process inside the namespace. */
async function onUdpHost(host: Namespaces, call: string): Promise<string> {
  const script = `const { udpHost } = require(${JSON.stringify(udpHostPath)}); udpHost.${call}.then(console.log)`;
  return (await host.exec(process.execPath, ['-e', script])).stdout.trim();
}

function partsOf(host: Namespaces) {
  const commands = new ProcessCommands(process.env['PATH'], host.inside);
  return { owner: 'a', commands, clock: new NodeClock(), log: new KeptLog() };
}

function proberOf(host: Namespaces, recordings: Recordings): PathProber {
  return new PathProber({
    ...partsOf(host),
    recordings,
    udp: {
      isBound: () => Promise.resolve(false),
      send: async (route, datagrams) => {
        const hex = JSON.stringify(datagrams.map((one) => Buffer.from(one).toString('hex')));
        const buffers = `${hex}.map((one) => Buffer.from(one, 'hex'))`;
        await onUdpHost(host, `send(${JSON.stringify(route)}, ${buffers}, AbortSignal.any([]))`);
      },
    },
  });
}

async function probe(mtuBytesMax = 0, seenSource = source) {
  await using recordings = new Recordings(partsOf(receiver));
  const from = proberOf(sender, recordings);
  const to = proberOf(receiver, recordings);
  const token = 0xfedc_ba98;
  const targets = [newProbeTarget({ address, port, measureMtu: true })];
  await to.record(token);
  await from.send(newSendProbesRequest({ token, source, targets, mtuBytesMax }), signal);
  const { arrivals, sources } = await to.collect(token, signal);
  expect(sources).toEqual([seenSource]);
  expect(await sh(receiver, 'nft list tables')).not.toContain('doctor');
  return arrivals;
}

const arrival = (largestBytes: number, largestUnfragmentedBytes: number) => [
  { source, port, largestBytes, largestUnfragmentedBytes },
];

test('probes arrive whether or not a VXLAN device owns the port, until a firewall drops them', async () => {
  expect(await probe()).toEqual(arrival(full, full));
  expect(await onUdpHost(receiver, `isBound(${port})`)).toBe('false');
  await sh(receiver, `ip link add shvx up type vxlan id 4242 dstport ${port} nolearning`);
  expect(await onUdpHost(receiver, `isBound(${port})`)).toBe('true');
  expect(await probe()).toEqual(arrival(full, full));
  await sh(receiver, `iptables -A INPUT -p udp --dport ${port} -j DROP`);
  expect(await probe()).toEqual([]);
});

test('a narrow route shows although the fragments arrive, also with connection tracking', async () => {
  await sh(router, 'ip link set to2 mtu 1400');
  await sh(receiver, 'iptables -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT');
  expect(await probe()).toEqual(arrival(full, 1400));
  expect(await probe(1400)).toEqual(arrival(full, full));
});

test('the source address that NAT gives the probes is noted before the firewall', async () => {
  await sh(router, 'iptables -t nat -A POSTROUTING -o to2 -j MASQUERADE');
  await sh(receiver, `iptables -A INPUT ! -s ${source} -j DROP`);
  expect(await probe(0, '10.98.2.1')).toEqual([]);
});

test('an interface with a smaller MTU loses the large probes', async () => {
  await sh(receiver, 'ip link set eth0 mtu 1450');
  expect(await probe()).toEqual(arrival(1450, 1450));
});

test('a table goes when the daemon stops, or at its next start if it was killed', async () => {
  const recordings = new Recordings(partsOf(receiver));
  await sh(receiver, 'nft add table ip shoal_doctor_a_1; nft add table ip shoal_doctor_b_1');
  await proberOf(receiver, recordings).record(2);
  await recordings.removeLeftovers(signal);
  expect(await sh(receiver, 'nft list tables')).toMatch(/^[^\n]*_b_1\n[^\n]*_a_2\n$/);
  await recordings[Symbol.asyncDispose]();
  expect(await sh(receiver, 'nft list tables')).toBe('table ip shoal_doctor_b_1\n');
});
