/** How gathered facts become findings, and how the command prints them. */
import { describe, expect, test } from 'vitest';

import { renderDoctor } from '../../../../cli/commands/swarm/render/doctor.ts';
import type { NodeObservation, Observation } from '../../../../node/doctor/judge/observation.ts';
import { reportOf } from '../../../../node/doctor/judge/report.ts';
import { kernelWithoutDrbd } from '../../../../node/doctor/next-kernel.ts';
import {
  newDataPlaneFacts,
  newDialResult,
  newDiskFacts,
  newFirewallFacts,
  newHostFacts,
  newProxyFacts,
  newTrafficProbe,
  TraceStage,
  type HostFacts,
  type ProbeArrival,
} from '../../../../proto/gen/diagnosis.ts';

const nowMs = Date.UTC(2026, 0, 1);
const dayMs = 86_400_000;
const firewall = newFirewallFacts({
  hasUserChain: true,
  jumpsToUserChain: true,
  jumpsToEngine: true,
  ipForward: true,
});
const healthy = newHostFacts({
  receivedAtMs: nowMs,
  answeredAtMs: nowMs,
  engineVersion: '20.10.24+dfsg1',
  firewall,
  imageStore: 'classic',
  conntrack: { entries: 799, entriesMax: 1000 },
  unitMemory: [{ unit: 'docker.service', fixedBytes: 4e7, minBytes: 1e8, sliceMinBytes: 1e8 }],
  dataPlane: newDataPlaneFacts(),
  proxy: newProxyFacts(),
  certificate: { notBeforeMs: nowMs - 70 * dayMs, notAfterMs: nowMs + 20 * dayMs },
});

interface Damage {
  readonly facts?: Readonly<Record<number, Partial<HostFacts>>>;
  readonly nodes?: Readonly<Record<number, Partial<NodeObservation>>>;
  /**
   * The probe result for the path between two nodes on one port; null means that all probes are
   * lost.
   */
  readonly path?: (from: number, to: number, port: number) => Partial<ProbeArrival> | null;
  readonly wireGuardPort?: number;
  /** By node: the last stage of its own probe to the next node, of the previous node's probe, and of its DNS query. */
  readonly stages?: Readonly<Record<number, Partial<Record<'out' | 'in' | 'dns', TraceStage>>>>;
  /** The network of all those probes; by default the trial network. */
  readonly network?: string;
  readonly lookupError?: string;
}

function trafficOf(n: number, size: number, { stages, network = '', lookupError = '' }: Damage) {
  const next = (n % size) + 1;
  const previous = ((n + size - 2) % size) + 1;
  const { traceDelivered: delivered, traceTunnelled: tunnelled } = TraceStage;
  const own = { out: tunnelled, in: delivered, dns: delivered, ...stages?.[n] };
  const isSent = (stages?.[previous]?.out ?? tunnelled) === tunnelled;
  const source = `task${n}`;
  return {
    trialError: '',
    omissions: [],
    probes: [
      newTrafficProbe({ network, source, destination: 'gateway', lookupError }),
      newTrafficProbe({ network, source, destination: `task${next}`, nodeId: `id${next}` }),
    ],
    traces: [
      { source, destination: 'gateway', stage: own.dns },
      { source, destination: `task${next}`, stage: own.out },
      ...(isSent ? [{ source: `task${previous}`, destination: source, stage: own.in }] : []),
    ],
  };
}

function clusterOf(size: number, damage: Damage = {}): Observation {
  const { facts, nodes, path, wireGuardPort } = damage;
  const numbers = Array.from({ length: size }, (_, index) => index + 1);
  const arrivals = (to: number) =>
    numbers.flatMap((from) =>
      [4789, 4790].flatMap((port) => {
        const change = path?.(from, to, port);
        const whole = { largestBytes: 0xffff, largestUnfragmentedBytes: 0xffff };
        return change === null ? [] : [{ source: `10.0.0.${from}`, port, ...whole, ...change }];
      }),
    );
  return {
    scope: { kind: 'cluster', vxlanPort: 4789, wireGuardPort },
    nowMs,
    managerPorts: [
      { address: '10.0.0.1:2377', manager: 'n1', isConsensus: false },
      { address: '10.0.0.1:2378', manager: 'n1', isConsensus: true },
    ],
    nodes: numbers.map((n) => ({
      id: `id${n}`,
      name: `n${n}`,
      isReady: true,
      isDrained: false,
      isUnreachableManager: false,
      encryptionError: '',
      dataPathAddress: `10.0.0.${n}`,
      inspection: {
        value: { facts: { ...healthy, ...facts?.[n] }, askedAtMs: nowMs, returnedAtMs: nowMs },
      },
      sent: { value: 1500 },
      received: { value: arrivals(n) },
      traffic: { value: trafficOf(n, size, damage) },
      ...nodes?.[n],
    })),
  };
}

function findings(size: number, damage: Damage): string[] {
  return reportOf(clusterOf(size, damage)).Checks.flatMap(({ Name, Findings }) =>
    Findings.map(({ Status, Nodes, Message }) => `${Status} ${Name} ${Nodes.join()}: ${Message}`),
  );
}

const silent = {
  inspection: { error: 'gone' },
  sent: { error: '-' },
  received: { error: '-' },
  traffic: undefined,
};
const clockAt = (ms: number) => ({ receivedAtMs: nowMs + ms, answeredAtMs: nowMs + ms });
const disk = (mebibytes: number) => ({
  disks: [newDiskFacts({ path: '/data', freeBytes: mebibytes * 2 ** 20 })],
});

test('a healthy cluster passes every check', () => {
  expect(reportOf(clusterOf(3))).toMatchObject({ Status: 'ok', Scope: 'cluster' });
});

test('only the nodes of pairs need DRBD, also in their next kernel, and the port of WireGuard', async () => {
  const names = ['vmlinuz-6.8.0-100', 'vmlinuz-6.8.0-99', 'vmlinuz.old'];
  const boot = { list: async () => names.map((name) => ({ name })) };
  const commands = { run: async () => ({ stderr: 'FATAL: Module drbd not found' }) };
  const facts = { kernelWithoutDrbd: await kernelWithoutDrbd({ disk: boot, commands }) };
  const standbyError = 'no module';
  const seen = clusterOf(3, {
    facts: { 1: facts, 3: facts },
    nodes: { 1: { hasPairs: true }, 2: { hasPairs: true, standbyError }, 3: { standbyError } },
    wireGuardPort: 4790,
    path: (_, to, port) => (port === 4790 && to > 1 ? null : {}),
  });
  const { Checks } = reportOf({ ...seen, scope: { ...seen.scope, encryptsOnlyPairs: true } });
  expect(Checks.flatMap(({ Findings }) => Findings)).toMatchObject([
    { Nodes: ['n2'], Message: '4790/udp (WireGuard) is blocked from n1' },
    { Nodes: ['n1'], Message: expect.stringContaining('6.8.0-100') },
    { Nodes: ['n2'], Message: expect.stringContaining('no module') },
  ]);
});

test.for<[Partial<HostFacts>, string]>([
  [{ roleError: 'the log is corrupt' }, 'fail nodes n2: the log is corrupt'],
  [
    { dials: [newDialResult({ address: '10.0.0.1:2378', error: 'timeout' })] },
    'fail manager-ports n1: 2378/tcp is not reachable from n2',
  ],
  [
    { dials: [newDialResult({ address: '10.0.0.1:2377', error: 'no', refused: true })] },
    'fail manager-ports n1: 2377/tcp refuses connections from n2',
  ],
  [{ locked: true }, 'fail nodes n2: the node is locked'],
  [{ silentPeers: ['id3'] }, 'fail data-ports n3: probes through the tunnel get no answer'],
  [{ vxlanPortHeld: true }, 'fail data-ports n2: another program holds 4789/udp'],
  [clockAt(-5000), 'warn clock n2: the clock is 5 s behind the other nodes'],
  [clockAt(7_200_000), 'fail clock n2: the clock is 7200 s ahead of the other nodes'],
  ...[
    [0, 0, 'docker.service has no MemoryMin'],
    [5e7, 5e8, 'docker.service has outgrown its MemoryMin'],
    [1e8, 0, 'the MemoryMin of system.slice does not cover'],
  ].map(([minBytes, sliceMinBytes, text]) => [
    { unitMemory: [{ unit: 'docker.service', fixedBytes: 4e7, minBytes, sliceMinBytes }] },
    `warn memory n2: ${text}`,
  ]),
  [{ missingPrograms: ['conntrack'] }, 'warn kernel n2: conntrack is not installed'],
  [
    { conntrack: { entries: 800, entriesMax: 1000 } },
    'warn conntrack n2: over 80% of the 1000 conntrack entries',
  ],
  [{ kernelError: 'too slow' }, 'skipped kernel n2: not checked: too slow'],
  [
    {
      dataPlane: newDataPlaneFacts({
        collisions: [{ network: 'front', subnet: '10.1.0.0/24', overlaps: 'resolver 10.1.0.2' }],
      }),
    },
    'fail subnets n2: network front (10.1.0.0/24) overlaps resolver 10.1.0.2',
  ],
  [
    { dataPlane: newDataPlaneFacts({ repairs: ['ip route del x'], repairCount: 3 }) },
    'warn rules n2: the kernel differs from the desired state, which needs "ip route del x" and 2 more',
  ],
  [{ dataPlane: newDataPlaneFacts({ reconcileError: 'no' }) }, 'fail rules n2: overlay networks'],
  [{ firewall: { ...firewall, jumpsToUserChain: false } }, 'fail rules n2: the FORWARD chain'],
  [{ firewall: { ...firewall, jumpsToEngine: false } }, "fail rules n2: the engine's iptables"],
  [{ firewall: { ...firewall, hasUserChain: false } }, 'warn rules n2: the engine has no iptables'],
  [{ firewall: { ...firewall, ipForward: false } }, 'fail rules n2: IP forwarding is off'],
  [
    { proxy: newProxyFacts({ error: 'killed' }) },
    'fail proxy n2: the proxy is not running: killed',
  ],
  [
    { proxy: newProxyFacts({ ports: [{ port: 80, protocol: 'tcp', error: 'in use' }] }) },
    'warn proxy n2: published port 80/tcp is not served: in use',
  ],
  [{ engineVersion: '19.03.15' }, 'fail engine n2: Docker Engine 19.03.15 is too old'],
  [{ versions: new Map([['restic', '0.9.6']]) }, 'warn kernel n2: restic 0.9.6 is too old'],
  [{ engineFromSnap: true }, 'warn engine n2: Docker comes from a snap'],
  [{ engineVersion: 'dev' }, 'skipped engine n2'],
  [disk(500), 'warn disk n2: less than 1024 MiB is free at /data'],
  [
    { disks: [{ ...disk(5000).disks[0], lacksInodes: true }] },
    'warn disk n2: less than 5 % of the inodes are free at /data',
  ],
  [disk(50), 'fail disk n2: less than 80 MiB is free at /data'],
  [
    { certificate: { notBeforeMs: nowMs - 85 * dayMs, notAfterMs: nowMs + 5 * dayMs } },
    'warn certificates n2: renewal is overdue: the certificate expires at 2026-01-06T00:00:00Z',
  ],
  [
    { certificate: { notBeforeMs: nowMs - 90 * dayMs, notAfterMs: nowMs - dayMs } },
    'fail certificates n2: the certificate expired at 2025-12-31T00:00:00Z',
  ],
])('one fact gives one finding, %#', ([facts, line]) => {
  expect(findings(3, { facts: { 2: facts } })).toEqual([expect.stringContaining(line)]);
});

test.for<[Partial<HostFacts>, string[]]>([
  [
    { engineVersion: '', engineError: 'no socket' },
    ['skipped rules', 'fail engine', 'skipped disk'],
  ],
  [{ dataPlane: undefined, dataPlaneError: 'too slow' }, ['skipped subnets', 'skipped rules']],
])('a part that was not read passes no check that needs it, %#', ([facts, starts]) => {
  expect(findings(3, { facts: { 2: facts } }).map((line) => line.split(' n2')[0])).toEqual(starts);
});

test('mixed image stores are named', () => {
  const containerd = { imageStore: 'containerd' };
  const images = (facts: Damage['facts'] & {}) =>
    reportOf(clusterOf(3, { facts })).Checks.find(({ Name }) => Name === 'images');
  expect(images({ 2: containerd })).toMatchObject({
    Status: 'ok',
    Description: expect.stringContaining('classic on n1, n3; containerd on n2'),
  });
});

describe('clocks', () => {
  test('the wrong one is named even when it is that of the node that asks', () => {
    expect(findings(3, { facts: { 2: clockAt(9000), 3: clockAt(9000) } })).toEqual([
      'warn clock n1: the clock is 9 s behind the other nodes',
    ]);
  });

  test('a slow response is no skew', () => {
    const value = { facts: healthy, askedAtMs: nowMs, returnedAtMs: nowMs + 6000 };
    expect(findings(3, { nodes: { 2: { inspection: { value } } } })).toEqual([]);
  });
});

describe('paths', () => {
  test('a blocked port is named, and its MTU is not shown as passed', () => {
    expect(findings(3, { path: (_, to) => (to === 3 ? null : {}) })).toEqual([
      'fail data-ports n3: 4789/udp (VXLAN) is blocked from n1, n2',
      'skipped mtu n3: not checked: the VXLAN port is blocked from n1, n2',
    ]);
  });

  test('WireGuard counts only where a network is encrypted', () => {
    const damage: Damage = {
      path: (from, _, port) => (from === 1 && port === 4790 ? null : {}),
      nodes: { 2: { encryptionError: 'no wg' } },
    };
    expect(findings(3, damage)).toEqual([]);
    expect(findings(3, { ...damage, wireGuardPort: 4790 })).toEqual([
      'fail data-ports n2,n3: 4790/udp (WireGuard) is blocked from n1',
      'warn kernel n2: the node cannot run encrypted networks: no wg',
    ]);
  });

  test('lost packets fail, and fragmented ones warn', () => {
    const narrow = { largestUnfragmentedBytes: 1400 };
    const path = (_: number, to: number) => (to === 1 ? narrow : { ...narrow, largestBytes: 1400 });
    expect(findings(2, { path })).toEqual([
      'fail mtu n2: the path MTU from n1 is about 1400: packets of 1500 bytes are lost',
      'warn mtu n1: the path MTU from n2 is about 1400: packets of 1500 bytes are fragmented',
    ]);
  });

  test('NAT is told from a firewall', () => {
    const path = (from: number, to: number) => (from === 1 || to === 1 ? null : {});
    const ports = (nodes: Damage['nodes'] & {}) =>
      findings(2, { path, nodes }).filter((line) => line.includes('data-ports'));
    const outside = { dataPathAddress: '203.0.113.1' };
    expect(ports({ 1: { ...outside, sources: ['198.51.100.7'] } })).toEqual([
      'fail data-ports n1: 4789/udp (VXLAN) does not arrive from n2: NAT changes the source address to 198.51.100.7',
      'fail data-ports n2: 4789/udp (VXLAN) does not arrive from n1: one address is public and the other private, so NAT is the likely cause',
    ]);
    expect(
      ports({ 1: { ...outside, sources: ['10.0.0.2'] }, 2: { sources: ['203.0.113.1'] } }),
    ).toEqual([
      'fail data-ports n1: 4789/udp (VXLAN) is blocked from n2',
      'fail data-ports n2: 4789/udp (VXLAN) is blocked from n1',
    ]);
  });

  test('a node that could not send is not taken for blocked', () => {
    const nodes = { 1: { sent: { error: 'no socket' } } };
    expect(findings(2, { nodes, path: (from) => (from === 1 ? null : {}) })).toEqual([
      'skipped data-ports n1: not checked: no socket',
      'skipped mtu n1: not checked: no socket',
    ]);
  });
});

describe("containers' traffic", () => {
  const { traceUnseen, traceEntered, tracePastRaw, traceRouted } = TraceStage;
  const ufw = { 2: { firewall: { ...firewall, frontend: 'ufw' } } };

  test.for<[Damage, string]>([
    [
      { stages: { 2: { in: traceEntered } }, network: 'back' },
      'fail overlay n2: packets from other nodes on back are dropped in the raw table',
    ],
    [
      { stages: { 2: { in: traceRouted } } },
      'fail overlay n2: packets from other nodes are blocked in FORWARD',
    ],
    [
      { stages: { 2: { out: traceRouted } } },
      'fail overlay n2: packets to other nodes are blocked in FORWARD',
    ],
    [
      { stages: { 2: { in: tracePastRaw } } },
      'fail overlay n2: packets from other nodes are not routed',
    ],
    [
      { stages: { 2: { in: traceUnseen } } },
      'fail overlay n2: packets from other nodes are lost in the tunnel',
    ],
    [
      { stages: { 2: { out: traceUnseen } } },
      'skipped overlay n2: not checked: the probes did not reach the bridge',
    ],
    [
      { stages: { 2: { dns: traceRouted } }, facts: ufw },
      'fail dns n2: DNS queries of containers are blocked in INPUT, probably by ufw',
    ],
    [
      { stages: { 2: { dns: tracePastRaw } } },
      'fail dns n2: DNS queries of containers are dropped or redirected before INPUT',
    ],
    [
      { lookupError: 'ETIMEOUT', network: 'back' },
      'fail dns n1,n2,n3: DNS queries of containers on back reach the server, but no name resolves (ETIMEOUT)',
    ],
  ])('the last stage of a probe names the node and the cause, %#', ([damage, line]) => {
    expect(findings(3, damage)).toEqual([line]);
  });

  test('probes to a node without the trial network do not count', () => {
    const value = { trialError: 'no bridge', probes: [], omissions: [], traces: [] };
    const lines = findings(3, { nodes: { 2: { traffic: { value } } } });
    expect(lines).toContain('skipped overlay n2: not checked: no bridge');
    expect(lines.filter((line) => !line.startsWith('skipped'))).toEqual([]);
  });
});

test.for<[Partial<NodeObservation>, string, string]>([
  [{ isReady: false }, 'fail', 'the node is down'],
  [{ isReady: false, isDrained: true }, 'warn', 'the node is drained and down'],
  [{ isUnreachableManager: true }, 'fail', 'the manager does not answer the other managers'],
  [{}, 'warn', 'the node did not answer: gone'],
])('no check passes while a node is silent: %o', ([node, Status, Message]) => {
  const { Checks } = reportOf(clusterOf(3, { nodes: { 3: { ...silent, ...node } } }));
  expect(Checks[0]?.Findings).toMatchObject([{ Status, Message, Nodes: ['n3'] }]);
  expect(new Set(Checks.slice(1).map((check) => check.Status))).toEqual(new Set(['skipped']));
});

test('the expired certificate of a node that is down is named', () => {
  const nodes = { 3: { ...silent, isReady: false, certificateEndMs: nowMs - dayMs } };
  expect(findings(3, { nodes })).toContain(
    'fail certificates n3: the certificate expired at 2025-12-31T00:00:00Z',
  );
});

test('outside a swarm, what is left of one is named', () => {
  const facts = { 1: { firewall: { ...firewall, objects: ['device shvx'] } } };
  const { Checks } = reportOf({ ...clusterOf(1, { facts }), scope: { kind: 'noSwarm' } });
  expect(Checks.find(({ Name }) => Name === 'rules')?.Findings).toMatchObject([
    { Status: 'warn', Message: 'left over from an earlier swarm: device shvx' },
  ]);
});

test('the screen stays short with 100 nodes and many faults', async () => {
  const each = <Value>(from: number, to: number, value: (n: number) => Value) =>
    Object.fromEntries(Array.from({ length: to - from + 1 }, (_, i) => [from + i, value(i)]));
  const seen = clusterOf(100, {
    facts: { ...each(1, 40, () => disk(500)), ...each(41, 60, (i) => clockAt(3000 + i * 1000)) },
    nodes: each(91, 100, () => ({ ...silent, isReady: false })),
    path: (from, to) => (from === 7 || to === 7 || to === 8 ? null : {}),
  });
  const golden = new URL('../../../testdata/cli/doctor.txt', import.meta.url).pathname;
  await expect(renderDoctor(reportOf(seen))).toMatchFileSnapshot(golden);
});

describe('in an encrypted cluster whose workers get no probes from outside', () => {
  function judged(damage: Damage): string[] {
    const nodes = { 1: { isManager: true }, ...damage.nodes };
    const path = (_: number, to: number, port: number) => (to > 1 || port === 4789 ? null : {});
    const scope = {
      kind: 'cluster',
      vxlanPort: 4789,
      wireGuardPort: 4790,
      isEncrypted: true,
    } as const;
    return reportOf({ ...clusterOf(3, { ...damage, nodes, path }), scope }).Checks.flatMap(
      ({ Name, Findings }) =>
        Findings.map(({ Status, Nodes }) => `${Status} ${Name} ${Nodes.join()}`),
    );
  }

  test('working tunnels pass', () => {
    expect(judged({})).toEqual([]);
  });

  test('a node without WireGuard is the only failure', () => {
    const nodes = { 2: { encryptionError: 'no wg' } };
    expect(judged({ nodes, stages: { 2: { in: TraceStage.traceUnseen } } })).toEqual([
      'skipped data-ports n2',
      'skipped overlay n2',
      // Only n2 sends probes to it.
      'skipped overlay n3',
      'fail kernel n2',
    ]);
  });

  const nat = { isBehindNat: true };

  test.each([
    ['neither is behind NAT', {}],
    ['only one is behind NAT', { 2: nat }],
    [
      'it has worked before',
      { 2: nat, 3: { ...nat, pathFaults: [{ nodeId: 'id2', mtuBytes: 0, wasProven: true }] } },
    ],
  ])('a missing tunnel between two workers fails if %s', (_, nodes) => {
    expect(judged({ nodes, stages: { 3: { in: TraceStage.traceUnseen } } })).toContain(
      'fail data-ports n3',
    );
  });

  test('a missing tunnel between two workers behind NAT is a warning', () => {
    expect(
      judged({ nodes: { 2: nat, 3: nat }, stages: { 3: { in: TraceStage.traceUnseen } } }),
    ).toEqual(['warn data-ports n2', 'warn data-ports n3']);
  });

  test('a missing tunnel to a manager fails', () => {
    expect(judged({ stages: { 2: { in: TraceStage.traceUnseen } } })).toEqual([
      'fail data-ports n2',
      'fail overlay n2',
    ]);
  });

  test('the MTU comes from the tests of the nodes', () => {
    const pathFaults = [{ nodeId: 'id2', mtuBytes: 1400, wasProven: true }];
    expect(judged({ nodes: { 3: { pathFaults } } })).toEqual(['fail mtu n2']);
  });
});
