/** What the managers make of the nodes' reports on their paths: placement, problems and warnings. */
import { beforeEach, expect, test } from 'vitest';

import { explainService } from '../../../../manager/reports/explain/explain-service.ts';
import { pathFindings } from '../../../../manager/reports/problems/paths.ts';
import { homeOf, putOp } from '../../../../manager/store/ops.ts';
import {
  MeshStage,
  newHostNetwork,
  newMeshState,
  NodeState,
} from '../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../proto/gen/specs.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

let rig;

function at(dataPathAddress) {
  const own = {
    subnet: `${dataPathAddress}/32`,
    description: `address ${dataPathAddress} of eth0`,
  };
  return { dataPathAddress, hostNetworks: [newHostNetwork(own)] };
}

/** Makes both ends of each pair, such as `n1 n2`, report a fault. */
function report(pairs, fault = {}) {
  for (const { id } of rig.view.nodes()) {
    const peers = pairs
      .filter((pair) => pair.includes(id))
      .map((pair) => pair.replace(id, '').trim());
    const faults = peers.map((nodeId) =>
      Object.assign({ nodeId, mtuBytes: 0, wasProven: false }, fault),
    );
    rig.nodeDescription(id, { paths: { tested: true, silentTunnels: [], faults } });
  }
}

const findings = () => pathFindings({ view: rig.view });
const on = (node) => ({ deploy: { placement: { constraints: [`node.hostname==${node}`] } } });
const nodesOfWeb = () =>
  rig.view
    .tasksOfService(rig.named('web').id)
    .map(({ nodeId }) => nodeId)
    .toSorted()
    .join(' ');
const three = { deploy: { replicas: 3 } };

beforeEach(() => {
  rig = new ReleasesRig();
  rig.node('n3', { description: { ...rig.view.node('n1').status.description, hostname: 'n3' } });
  for (const n of [1, 2, 3]) {
    rig.nodeDescription(`n${n}`, at(`192.0.2.${n}`));
    rig.nodeRole(`n${n}`, n === 1 ? NodeRole.manager : NodeRole.worker);
  }
  report([]);
});

test.each([
  [['n1 n3', 'n2 n3'], 'n1 n1 n2', ['n3']],
  [['n1 n2', 'n1 n3'], 'n2 n2 n3', ['n1']],
  [['n1 n2'], 'n1 n1 n3', ['n2']],
  [['n1 n2', 'n1 n3', 'n2 n3'], 'n1 n1 n1', ['n2', 'n3']],
])('with %j cut, tasks go to %s', async (pairs, nodes, blamed) => {
  report(pairs);
  expect((await rig.deploy({ web: three })).Services[0].Warning).toBeUndefined();
  expect(nodesOfWeb()).toBe(nodes);
  expect(findings().map(({ subject }) => subject.Name)).toEqual(blamed);
  expect(explainService(rig.view, rig.named('web'), 0).Notes.join()).toContain(
    `no working path to ${blamed.join(', ')}`,
  );
});

test('a report that no peer confirms changes nothing', async () => {
  rig.nodeDescription('n1', {
    paths: {
      tested: true,
      silentTunnels: [],
      faults: [{ nodeId: 'n3', mtuBytes: 0, wasProven: true }],
    },
  });
  await rig.deploy({ web: three });
  expect([nodesOfWeb(), findings()]).toEqual(['n1 n2 n3', []]);
});

test('a silent tunnel is a problem while both ends are ready and report it', async () => {
  const silent = (id, silentTunnels) =>
    rig.nodeDescription(id, { paths: { tested: true, faults: [], silentTunnels } });
  silent('n1', ['n2', 'n3']);
  silent('n2', ['n3']);
  expect(findings()).toEqual([]);
  silent('n3', ['n1', 'n2']);
  expect(findings()).toMatchObject([
    {
      cause:
        'node n3 exchanges no traffic of encrypted networks with n1, n2: 4790/udp (WireGuard) does not pass',
      remedy: expect.stringContaining('allow 4790/udp'),
    },
  ]);
  await rig.deploy({ web: three });
  expect(nodesOfWeb()).toBe('n1 n2 n3');
  rig.nodeState('n3', NodeState.nodeDown);
  expect(findings()).toEqual([]);
});

test('a task without an overlay network runs anywhere', () => {
  report(['n1 n3', 'n2 n3']);
  rig.service('web', { ...parseServiceSpec(new Map([['replicas', '3']])), name: 'shop_web' });
  rig.run();
  expect(nodesOfWeb()).toBe('n1 n2 n3');
});

test.each([on('n3'), { deploy: { mode: 'global' } }])(
  '%j runs on the unreachable node, with a warning',
  async (web) => {
    report(['n1 n3', 'n2 n3']);
    expect((await rig.deploy({ web })).Services[0].Warning).toBe(
      'shop_web runs on n3, which n1, n2 cannot reach: see "shoal status"',
    );
  },
);

test.each([
  [true, 'n1 n2 n3'],
  [false, 'n1 n1 n2'],
])('new tasks wait for the first test of a new node (it passes: %s)', async (passes, nodes) => {
  rig.nodeDescription('n3', { paths: undefined });
  await rig.start({ web: three });
  rig.run(1000);
  expect(nodesOfWeb().trim()).toBe('');
  if (passes) report([]);
  rig.run(passes ? 0 : 8000);
  expect(nodesOfWeb()).toBe(nodes);
});

test('new tasks also wait for the first test of the node that the new ones have joined', async () => {
  rig.run(60_000);
  rig.node('n4', { description: { ...rig.view.node('n2').status.description, hostname: 'n4' } });
  rig.nodeDescription('n1', { paths: undefined });
  await rig.start({ web: { deploy: { replicas: 4 } } });
  rig.run(100);
  report([]);
  rig.run(0);
  expect(nodesOfWeb()).toBe('n1 n2 n3 n4');
});

test('the remedy fits a blocked port, NAT and a narrow path', () => {
  report(['n1 n3', 'n2 n3']);
  expect(findings()[0].remedy).toMatch(/^allow 4789\/udp/);
  rig.nodeDescription('n3', at('192.168.1.3'));
  expect(findings()[0].remedy).toMatch(/^run "shoal encryption on"/);
  report(['n1 n3', 'n2 n3'], { mtuBytes: 1400 });
  expect(findings()[0].remedy).toMatch(/^set the MTU of eth0 on n3 to 1400/);
});

function encrypt() {
  const value = {
    ...rig.view.cluster().lifecycle,
    mesh: newMeshState({ wanted: true, stage: MeshStage.meshEncrypted }),
  };
  rig.fixture.change({
    ops: [putOp({ ...homeOf.clusterLifecycle, key: 'c1' }, { kind: 'clusterLifecycle', value })],
  });
}

test('two workers behind NAT get tasks in an encrypted cluster, and are named once they need each other', async () => {
  encrypt();
  for (const id of ['n2', 'n3']) rig.nodeDescription(id, at('192.168.1.2'));
  report(['n2 n3']);
  await rig.deploy({ web: three });
  expect([nodesOfWeb(), findings()]).toEqual(['n1 n2 n3', []]);
  const { Services } = await rig.deploy({ web: three, cache: on('n3') });
  expect(Services.flatMap(({ Warning }) => Warning ?? []).join()).toContain(
    'shop_cache runs on n3, which n2 cannot reach',
  );
  expect(findings()).toMatchObject([{ cause: expect.stringContaining('behind NAT') }]);
});

test.each([
  ['without NAT', {}, false],
  ['behind 1:1 NAT, after their tunnel has worked', { hostNetworks: [] }, true],
])('a firewall between two encrypting workers %s is a fault', async (_, host, wasProven) => {
  encrypt();
  for (const id of ['n2', 'n3']) rig.nodeDescription(id, host);
  report(['n2 n3'], { wasProven });
  await rig.deploy({ web: three });
  expect(nodesOfWeb()).toBe('n1 n1 n2');
  expect(findings()[0].remedy).toMatch(/^allow 4790\/udp/);
});

test.each([
  [{ hostNetworks: [] }, 1],
  [at('192.168.1.2'), 0],
])(
  'a worker behind NAT needs published services if its address is public: %j',
  async (host, count) => {
    encrypt();
    for (const id of ['n2', 'n3']) rig.nodeDescription(id, host);
    report(['n2 n3']);
    await rig.deploy({ web: { ...on('n3'), ports: [{ target: 80, published: '8080' }] } });
    expect(findings()).toHaveLength(count);
  },
);

test('the firewall is not blamed for a node that lacks WireGuard', () => {
  encrypt();
  report(['n1 n3', 'n2 n3']);
  expect(findings()).toHaveLength(1);
  const all = rig.view.node('n3').status.description.capabilities;
  rig.nodeDescription('n3', { capabilities: all.filter((one) => one !== 'encryption') });
  expect(findings()).toEqual([]);
});
