/** Shows the order, the refusals and the resumption of `cluster rm`. */
import { expect, test } from 'vitest';

import { runClusterRm } from '../../../../../cli/commands/cluster/rm.ts';
import { apiLabel } from '../../../../../common/pure/labels/labels.ts';
import { RollRig } from '../../../../lib/cli/roll-rig.ts';

const rule = (peer) => `allow from 10.0.0.${peer} to any port 2377:2378 proto tcp`;
const rules = (...peers) => peers.map((peer) => `ufw ${rule(peer)} comment 'Shoal'`).join('\n');

class RemovalRig extends RollRig {
  losses = { Volumes: [], HasUnlistedVolumes: false, Images: [], Trees: 0, Stranded: [] };
  records = new Map([['c1', { destinations: new Map([['m1', 'me@10.0.0.1']]) }]]);

  rm(ref, flags = {}) {
    return this.run(runClusterRm, { records: this.records, ...flags }, [ref]);
  }

  override onRequest = ({ method, path, body }, node) => {
    const done = (entry, target, changes) => {
      Object.assign(target, changes);
      this.log.push(entry);
      this.onLog(entry);
      return {};
    };
    const named = this.node(/\/nodes\/(\w+)/.exec(path)?.[1]);
    if (path === '/info' && node.hasLeft) return { Name: node.name };
    if (path.endsWith('/removal')) return { ...this.losses };
    if (path.endsWith('/copy-images')) return done('copy', this.losses, { Images: [] });
    if (path.endsWith('/move')) return done(`move ${body.Name}`, this.losses, { Volumes: [] });
    if (path === '/swarm/leave') return done(`leave ${node.name}`, node, { hasLeft: true });
    if (named === undefined) return undefined;
    if (path.endsWith('/volumes')) return [];
    if (body && body.Role !== named.spec.Role)
      return done(`demote ${named.name}`, named, { spec: body });
    const nodes = this.nodes.filter((one) => one !== named);
    return method === 'DELETE' ? done(`remove ${named.name}`, this, { nodes }) : undefined;
  };
}

function busyLeader(): RemovalRig {
  const rig = new RemovalRig();
  rig.losses.Images = [{ Tag: 'api:1', To: 'm2' }];
  rig.losses.Volumes = [{ Name: 'old', Services: [], Fate: 'unused', To: 'm2' }];
  rig.node('m1').ufw = rules(2);
  rig.node('m2').ufw = `${rules(1, 3, 11)}\nufw allow from 10.0.0.1 to any port 80:81 proto tcp`;
  return rig;
}

const steps = [
  'copy',
  'drain m1',
  'move old',
  'demote m1',
  'leave m1',
  `m1: ufw delete ${rule(2)}`,
  `m2: ufw delete ${rule(1)}`,
  'remove m1',
];

test.each(['m1', '10.0.0.1', 'root@10.0.0.1'])(
  'removes the leader that it talks to, as %s',
  async (ref) => {
    const rig = busyLeader();
    expect(await rig.rm(ref)).toBe('');
    expect(rig.log).toEqual(steps);
    expect(rig.out).toMatch(/2 managers remain.*shoal node promote w1/);
    expect([rig.records.get('c1').destinations.size, rig.lock]).toEqual([0, undefined]);
  },
);

test.each(steps.slice(0, 6))('interrupted after "%s", the next run continues', async (step) => {
  const rig = busyLeader();
  rig.onLog = (last) => last === step && rig.controller.abort(new Error('interrupted'));
  expect(await rig.rm('m1')).toContain('Run "shoal cluster rm m1" to continue');
  expect(await rig.rm('m1', { through: '10.0.0.2' })).toBe('');
  expect(rig.log).toEqual(steps);
});

test('the plan names services, labels and floating addresses, and changes nothing', async () => {
  const rig = busyLeader();
  rig.losses.Stranded = [{ Name: 'db', Reason: 'm2: constraint' }];
  rig.node('m1').spec.Labels = { disk: 'ssd' };
  rig.addresses = () => [{ Address: '10.0.0.50', Nodes: [{ ID: 'm1', State: 'holder' }] }];
  expect(await rig.rm('m1', { plan: true })).toBe('');
  expect(rig.out).toMatch(/service db[^]*disk=ssd[^]*no other node can hold .* 10\.0\.0\.50/);
  expect(await rig.rm('m1', { yes: false })).toContain('confirm with --yes');
  expect(rig.log).toEqual([]);
});

test('keeps the quorum, the last manager, and a live node that ssh does not reach', async () => {
  const rig = new RemovalRig();
  rig.node('m3').upAtMs = Infinity;
  rig.node('w1').sshHost = 'elsewhere';
  expect(await rig.rm('m2')).toContain('would lose their quorum, because m3');
  expect(await rig.rm('w1')).toContain('cannot reach the node over ssh');
  expect(await rig.rm('m')).toContain('m is not a node');
  expect(await new RemovalRig({ managers: 1 }).rm('m1')).toContain('the only manager');
  expect(rig.log).toEqual([]);
});

test('gives up an image whose loss the plan names', async () => {
  const rig = new RemovalRig();
  rig.losses.Images = [{ Tag: 'api:1', ID: 'a', To: '' }];
  expect(await rig.rm('w1')).toBe('');
  expect(rig.out).toContain('no other node has or can get a version of image api:1');
});

test("gives up a dead node's volume only with --abandon-data", async () => {
  const rig = new RemovalRig();
  rig.node('m3').upAtMs = Infinity;
  rig.losses.Volumes = [{ Name: 'pg', Services: ['db'], Fate: 'blocked', Reason: 'down' }];
  expect(await rig.rm('m3')).toMatch(/only copy of volume pg[^]*--abandon-data/);
  expect(await rig.rm('m3', { abandonData: true })).toBe('');
  expect(rig.log).toEqual(['demote m3', 'remove m3']);
});

test.each([
  ['volume pg cannot move', (rig) => (rig.losses.Volumes = [{ Name: 'pg', Fate: 'blocked' }])],
  ['service web runs 2 of 3', (rig) => (rig.isWebBroken = true)],
  ['has image api:1', (rig) => (rig.losses.Images = [{ Tag: 'api:1', ID: 'a', To: '' }])],
  ['file trees', (rig) => (rig.losses.Trees = 1)],
])('stops after the drain with "%s", which the plan did not foresee', async (cause, happen) => {
  const rig = new RemovalRig();
  rig.onLog = () => happen(rig);
  expect(await rig.rm('m2', { abandonData: true })).toContain(cause);
  expect(rig.log).toEqual(['drain m2']);
});

test.each(['w1', '10.0.0.4'])(
  '%s means the dead node, and its replacement keeps its rules',
  async (ref) => {
    const rig = new RemovalRig();
    Object.assign(rig.node('m3'), {
      upAtMs: Infinity,
      hostname: 'w1',
      address: '10.0.0.4',
      sshHost: 'gone',
    });
    rig.node('m2').ufw = rules(4);
    rig.node('w1').ufw = rules(2);
    expect(await rig.rm(ref)).toBe('');
    expect(rig.log).toEqual(['demote m3', 'remove m3']);
  },
);

test("closes the remote API's port on the removed node only", async () => {
  const rig = new RemovalRig();
  const { onRequest } = rig;
  rig.onRequest = (request, node) =>
    request.path === '/swarm'
      ? { Spec: { Labels: { [apiLabel]: 'on' } } }
      : onRequest(request, node);
  for (const name of ['m1', 'w1']) rig.node(name).ufw = "ufw allow 2376/tcp comment 'Shoal'";
  expect(await rig.rm('w1')).toBe('');
  expect(rig.log.filter((line) => line.includes('ufw'))).toEqual(['w1: ufw delete allow 2376/tcp']);
});
