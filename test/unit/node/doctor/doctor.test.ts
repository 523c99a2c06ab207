/** Whole runs of the doctor on a virtual clock, over the model of the kernel. */
import { readInfo } from '../../../../common/platform/engine/decode.ts';
import type { EngineInfo } from '../../../../common/ports/engine-api.ts';
import { Recordings } from '../../../../node/doctor/recordings.ts';
import { TrafficProber } from '../../../../node/doctor/traffic-prober.ts';
import { expect, test } from 'vitest';

import type { ClusterApi } from '../../../../proto/ports/cluster-api.ts';
import type { NodeFacts } from '../../../../proto/ports/node-control.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { Doctor } from '../../../../node/doctor/doctor.ts';
import { Inspector, type InspectorParts } from '../../../../node/doctor/inspector.ts';
import { localDiagnosis } from '../../../../node/doctor/local-diagnosis.ts';
import { PathProber } from '../../../../node/doctor/path-prober.ts';
import { newHostFacts } from '../../../../proto/gen/diagnosis.ts';
import {
  newClusterLifecycle,
  newNodeDescription,
  newNodeStatus,
  NodeState,
} from '../../../../proto/gen/objects.ts';
import { newNetworkSpec, newNodeSpec } from '../../../../proto/gen/specs.ts';
import { drive } from '../../../lib/drive.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const hang = () => new Promise<never>(() => undefined);
const signal = new AbortController().signal;

/** Runs the doctor on a host without `nft`, while the engine and all other hosts hang. */
async function run(
  facts: Partial<NodeFacts>,
  api: object = {},
  engine: InspectorParts['engine'] = { info: hang, imageStore: { disk: hang } },
  clock = new VirtualClock(),
) {
  const commands = new FakeKernel({ address: '10.0.0.1' });
  commands.missing.add('nft');
  const udp = { send: hang, isBound: () => Promise.resolve(false) };
  const host = { clock, commands, udp };
  await using recordings = new Recordings({ ...host, owner: 'a', log: new KeptLog() });
  const prober = new PathProber({ ...host, recordings });
  const idle = { trial: () => undefined, engine: { inspectContainer: hang }, runInNamespace: hang };
  await using traffic = new TrafficProber({ ...host, ...idle, recordings });
  const inspector = new Inspector({
    ...host,
    engine,
    net: { dial: hang },
    disk: { list: async () => [], freeBytes: () => clock.sleep(2000, signal).then(() => 2 ** 20) },
    dataRoot: '/data',
    status: () => newHostFacts(),
    auditDataPlane: hang,
  });
  const own = { swarmState: 'active', nodeId: 'id1', managers: [], ...facts } as NodeFacts;
  const doctor = new Doctor({
    control: { facts: () => own, cluster: () => api as ClusterApi },
    local: localDiagnosis(inspector, prober, traffic),
    hostname: 'n1',
    clock,
    random: seededRandom(1),
  });
  const context = { actor: { kind: 'user', name: 'root' }, traceId: '', signal } as const;
  const report = await drive(clock, doctor.run(context));
  const of = (name: string) => report.Checks.find(({ Name }) => Name === name)?.Findings;
  return { report, of, tookMs: clock.nowMs() };
}

function clusterOf(networkOptions: readonly Record<string, string>[], unary: unknown = hang) {
  const nodes = [1, 2, 3].map((n) => ({
    meta: { id: `id${n}` },
    spec: newNodeSpec(),
    status: newNodeStatus({
      state: NodeState.nodeReady,
      description: newNodeDescription({
        hostname: `n${n}`,
        dataPathAddress: `10.0.0.${n}`,
      }),
    }),
  }));
  const networks = networkOptions.map((options) => ({
    spec: newNetworkSpec({ driverOptions: new Map(Object.entries(options)) }),
  }));
  return {
    getCluster: () => Promise.resolve({ lifecycle: newClusterLifecycle() }),
    listNodes: () => Promise.resolve(nodes),
    listNetworks: () => Promise.resolve(networks),
    channelTo: () => ({ unary }),
  };
}

test('a missing nft is named with its node and its package, also outside a swarm', async () => {
  const { report, of } = await run({ swarmState: 'inactive' });
  expect(of('kernel')).toEqual([
    {
      Status: 'fail',
      Nodes: ['n1'],
      From: [],
      Message: 'the node cannot run overlay networks: the nft command is not installed',
      Fix: 'install the package nftables',
    },
  ]);
  expect(of('rules')).toMatchObject([{ Status: 'skipped' }]);
  expect(of('mtu')).toMatchObject([{ Message: 'not checked: this node is not in a swarm' }]);
  expect(report).toMatchObject({ Status: 'fail', Scope: 'node' });
});

test("disks that take seconds to answer are checked, containerd's among them", async () => {
  const { of } = await run(
    { swarmState: 'inactive' },
    {},
    {
      info: () => Promise.resolve({ DockerRootDir: '/var/lib/docker' } as EngineInfo),
      imageStore: {
        disk: () => Promise.resolve({ directory: '/var/lib/containerd', usedPercent: 100 }),
      },
    },
  );
  expect(of('disk')?.map(({ Message }) => Message)).toEqual(
    ['/data', '/var/lib/docker', '/var/lib/containerd'].map(
      (path) => `less than 80 MiB is free at ${path}`,
    ),
  );
});

test.each([
  [[{ Status: 'warn' }], { DockerRootDir: '/var/snap/docker/common/var-lib-docker' }],
  [[{ Status: 'warn' }], { OperatingSystem: 'Ubuntu Core 24' }],
  [[], { OperatingSystem: 'Ubuntu 24.04.4 LTS' }],
])('the check for a snap finds %j in the engine %j', async (findings, fields) => {
  const info = async () => readInfo({ ServerVersion: '28.4.0', ...fields });
  const imageStore = { disk: async () => undefined };
  const { of } = await run({ swarmState: 'inactive' }, {}, { info, imageStore });
  expect(of('engine')).toMatchObject(findings);
});

test('a run ends in time when nodes hang', async () => {
  const { of, tookMs } = await run({ controlAvailable: true }, clusterOf([{}]));
  expect(tookMs).toBeLessThanOrEqual(7500);
  expect(of('nodes')).toMatchObject([
    { Nodes: ['n2', 'n3'], Message: 'the node did not answer: no response within 6.5 s' },
  ]);
  expect(of('data-ports')).toMatchObject([
    { Nodes: ['n1'], Message: 'not checked: the nft command is not installed' },
    { Nodes: ['n2', 'n3'], Status: 'skipped' },
  ]);
});

test('a slow node that has answered once gets time for every step', async () => {
  const clock = new VirtualClock();
  const answers = {
    inspect: newHostFacts({ overlayError: 'no vxlan' }),
    sendProbes: { mtuBytes: 1500 },
    collectProbes: { arrivals: [], sources: [] },
  };
  const unary = async ({ name }: { name: string }) => {
    await clock.sleep(name.endsWith('recordProbes') ? 5000 : 15_000, signal);
    return answers[name.split('/')[1]] ?? {};
  };
  const { of } = await run({ controlAvailable: true }, clusterOf([{}], unary), undefined, clock);
  expect(of('nodes')).toEqual([]);
  expect(of('data-ports')?.filter(({ Status }) => Status === 'skipped')).toMatchObject([
    { Nodes: ['n1'] },
  ]);
});

test.for([
  [1, []],
  [Infinity, [{ Nodes: ['n2'], Message: 'the node did not answer: connection is gone' }]],
])('a run is repeated once if %d inspections break', async ([breaks, findings]) => {
  const answers = {
    inspect: newHostFacts({ overlayError: 'no vxlan' }),
    collectProbes: { arrivals: [], sources: [] },
  };
  let inspections = 0;
  const unary = async ({ name }: { name: string }) => {
    if (name.endsWith('inspect') && (inspections += 1) <= breaks)
      throw new ShoalError('unavailable', 'connection is gone');
    return answers[name.split('/')[1]] ?? {};
  };
  const api = clusterOf([{}], unary);
  const listNodes = async () => (await api.listNodes()).slice(0, 2);
  const { of } = await run({ controlAvailable: true }, { ...api, listNodes });
  expect(of('nodes')).toMatchObject(findings);
  expect(inspections).toBe(2);
});

test('without a quorum the local node and its ways to the managers are checked', async () => {
  const managers = [1, 2].map((n) => ({ nodeId: `id${n}`, address: `10.0.0.${n}:2377` }));
  const api = { ...clusterOf([]), listNodes: hang };
  const { report, of, tookMs } = await run({ controlAvailable: true, managers }, api);
  expect(tookMs).toBeLessThanOrEqual(10_000);
  expect(report.Scope).toBe('node');
  expect(of('nodes')?.[0]?.Message).toContain('the managers have no quorum');
  expect(of('manager-ports')).toMatchObject([
    { Nodes: ['10.0.0.2'], Message: '2377/tcp is not reachable from n1' },
    { Nodes: ['10.0.0.2'], Message: '2378/tcp is not reachable from n1' },
  ]);
});

const mtu = (bytes: number) => ({ 'com.docker.network.driver.mtu': String(bytes) });

test.for([
  { networks: [mtu(1400), {}], mtuBytesMax: 0, ports: [4789] },
  {
    networks: [mtu(1400), { ...mtu(1300), encrypted: '' }],
    mtuBytesMax: 1400,
    ports: [4789, 4790],
  },
])('the networks decide the probes, which go only to nodes that record: %#', async (row) => {
  const requests: unknown[] = [];
  const unary = ({ name }: { name: string }, request: unknown) => {
    if (name.endsWith('sendProbes')) requests.push(request);
    return name.endsWith('recordProbes') ? Promise.resolve({}) : hang();
  };
  await run({ controlAvailable: true }, clusterOf(row.networks, unary));
  const targets = row.ports.map((port) => ({ address: '10.0.0.3', port }));
  expect(requests[0]).toMatchObject({ source: '10.0.0.2', mtuBytesMax: row.mtuBytesMax, targets });
});
