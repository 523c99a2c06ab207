/**
 * The kernel path of published ports on two real hosts: connections per second and throughput against a direct connection to the task's
 * address, and the time to program many services. The benchmark plays the dispatcher. The figures stand in docs/development/benchmarks.md.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { newNetworkMember, newNetworkUpdate } from '../../../proto/gen/dispatcher.ts';
import type { EndpointSet, NetworkUpdate } from '../../../proto/gen/dispatcher.ts';
import { portKey } from '../../../worker/dataplane/kernel/nft-table.ts';
import { outputOf, runCommand } from '../../e2e/lib/clients.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { PlaneHost } from '../../integration/worker/network/plane-host.ts';
import { signal } from '../../lib/worker/executor-world.ts';
import {
  memberOf,
  overlay,
  publishing,
  serviceOf,
  topologyOf,
} from '../../lib/worker/network-fixture.ts';
import { median } from '../cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const rounds = isFull ? 9 : 1;
const serviceCount = isFull ? 1000 : 20;
const peer = [process.execPath, join(import.meta.dirname, '../overlay/peer/main.ts')];
const sinkPort = 9000;

const ingress = overlay('ingress', 49, { ingress: true, subnet: '10.49.0.0/16' });
const topology = topologyOf([ingress]);
/** Each service publishes the sink's HTTP port on `port`, and its data port on `port + 1`. */
const tasks = [
  { place: 'local', member: memberOf(1, 11, [ingress]), address: '10.49.0.11', port: 8010 },
  { place: 'remote', member: memberOf(2, 12, [ingress]), address: '10.49.0.12', port: 8020 },
];

let bed: Testbed;
let hosts: PlaneHost[];
const sinks = new DisposableStack();

function tcpOnly(set: EndpointSet): EndpointSet {
  return { ...set, ports: set.ports.filter((_, index) => index % 2 === 0) };
}

function portsOf(sets: readonly EndpointSet[]): Set<string> {
  return new Set(
    sets.flatMap(({ ports }) => ports.map((one) => portKey('tcp', one.publishedPort))),
  );
}

async function apply(host: PlaneHost, update: Partial<NetworkUpdate>): Promise<void> {
  await host.networks.apply(newNetworkUpdate(update), signal);
}

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 2, withDaemons: false });
  hosts = await Promise.all(bed.hosts.map((host) => new PlaneHost(host).start()));
  const put = tasks.map(({ member, port }) =>
    tcpOnly(
      publishing(publishing(serviceOf(port, [], [member]), port, sinkPort + 1), port + 1, sinkPort),
    ),
  );
  for (const [index, host] of hosts.entries()) {
    await apply(host, { complete: true, topology, put });
    await host.networks.setBoundPorts(portsOf(put), signal);
    const [program, ...prefix] = await host.launch(bed.image, tasks[index].member, [ingress]);
    const sink = spawn(program, [...prefix, ...peer, 'sink']);
    sinks.defer(() => sink.kill());
    await once(sink.stdout, 'data');
  }
});

afterAll(async () => {
  sinks.dispose();
  for (const host of hosts) await host[Symbol.asyncDispose]();
  await bed[Symbol.asyncDispose]();
});

async function onFirstHost(...command: string[]): Promise<string> {
  return outputOf(await runCommand([...bed.host(1).engine.inside, ...command], {}));
}

async function connectionsPerSecond(address: string, port: number): Promise<number> {
  const wrk = ['wrk', '-t1', '-c8', '-d2s', '-H', 'Connection: close'];
  const text = await onFirstHost(...wrk, `http://${address}:${port}/`);
  return Number(/Requests\/sec:\s+([\d.]+)/.exec(text)?.[1]);
}

async function megabytesPerSecond(address: string, port: number): Promise<number> {
  return Number(await onFirstHost(...peer, 'send', address, '2000', String(port)));
}

/** Measures two network paths alternately, and prints their medians and the median ratio. */
async function compare(what: string, ...sides: (() => Promise<number>)[]): Promise<number> {
  const published = [];
  const direct = [];
  for (let round = 0; round < rounds; round += 1) {
    published.push(await sides[0]());
    direct.push(await sides[1]());
  }
  const ratio = median(published.map((rate, round) => rate / direct[round]));
  const medians = [published, direct].map((rates) => median(rates).toFixed(0));
  console.log(`${what}: ${ratio.toFixed(2)} x (${medians.join(' / ')})`);
  return ratio;
}

test.each(tasks)('a published port against the address of a $place task', async (task) => {
  const own = bed.host(1).address;
  const connections = await compare(
    `${task.place} task, connections per second`,
    () => connectionsPerSecond(own, task.port),
    () => connectionsPerSecond(task.address, sinkPort + 1),
  );
  const throughput = await compare(
    `${task.place} task, MB/s`,
    () => megabytesPerSecond(own, task.port + 1),
    () => megabytesPerSecond(task.address, sinkPort),
  );
  expect(Math.min(connections, throughput)).toBeGreaterThan(0);
});

/**
 * Builds the endpoints of service number `index`, whose ten tasks are on the other node.
 * @param first number of the service's first task
 */
function largeService(index: number, first: number): EndpointSet {
  const members = Array.from({ length: 10 }, (_, offset) => {
    const number = 256 + first + offset;
    const address = `10.49.${number >> 8}.${number & 255}/16`;
    const addresses = [{ networkId: ingress.id, address }];
    return newNetworkMember({ id: `t${number}`, nodeId: 'node2', addresses, serving: true });
  });
  return tcpOnly(publishing(serviceOf(10_000 + index, [], members), 10_000 + index, 80));
}

test('programming many services, and one change', async () => {
  const [host] = hosts;
  const timed = async (update: Partial<NetworkUpdate>): Promise<number> => {
    const startMs = performance.now();
    await apply(host, update);
    return performance.now() - startMs;
  };
  const put = Array.from({ length: serviceCount }, (_, index) => largeService(index, 10 * index));
  await host.networks.setBoundPorts(portsOf(put), signal);
  const allMs = await timed({ complete: true, topology, put });
  const backends = await host.sh('nft list map ip shoal port_backends');
  expect(backends.match(/10\.49\./g)).toHaveLength(10 * serviceCount);
  const changes = [];
  for (let round = 0; round < 3 * rounds; round += 1) {
    const set = put[round];
    const members = set.members.map((member, slot) => ({ ...member, serving: slot > 0 }));
    changes.push(await timed({ put: [{ ...set, members, endpoints: set.endpoints.slice(1) }] }));
  }
  console.log(
    `${serviceCount} services: ${allMs.toFixed(0)} ms; one change: ${median(changes).toFixed(1)} ms`,
  );
});
