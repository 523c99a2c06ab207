import { describe, expect, test } from 'vitest';

import { FakeMachines } from '../../../../lib/cli/fake-machines.ts';

const ufw = (): Record<string, string> => ({ ufw: 'Added user rules:\nufw allow 22/tcp' });
const installed = { version: 'shoal 0.3.0 (commit 1)', packages: 'shoal installed', engine: 'x' };
const hostsUpTo = (count: number): string =>
  Array.from({ length: count }, (_, index) => `h${index + 1}`).join(' ');

describe('a new cluster', () => {
  test.each([
    [1, undefined, 1],
    [2, undefined, 1],
    [4, undefined, 3],
    [20, undefined, 5],
    [3, '1', 1],
  ])('of %i hosts with --managers %s has %i managers', async (count, managers, expected) => {
    const machines = new FakeMachines();
    expect((await machines.up(hostsUpTo(count), { managers })).error).toBe('');
    const roles = machines.nodes().map((node) => node.split(' ')[1]);
    expect([roles.length, roles.lastIndexOf('manager') + 1]).toEqual([count, expected]);
  });

  test('has its join tokens rotated once, after the last join of the run that finishes it', async () => {
    const machines = new FakeMachines();
    machines.failing.add('h2 join');
    expect((await machines.up('h1 h2')).error).toContain('run the command again');
    machines.failing.clear();
    expect((await machines.up('h1 h2')).error).toBe('');
    expect((await machines.up('h1 h2 h3')).error).toBe('');
    expect(machines.rotations).toEqual([2]);
  });

  test('gets a context and a record, and no script holds a token', async () => {
    const machines = new FakeMachines();
    await machines.up('h1 h2', { context: 'prod' });
    expect([...machines.contexts]).toEqual([['prod', 'ssh://h1']]);
    expect([...machines.records.get('c1').destinations.values()]).toEqual(['h1', 'h2']);
    expect(machines.scripts.join()).not.toContain('SWMTKN');
  });

  test.each([
    [{ plan: true }, ''],
    [{ yes: false }, expect.stringContaining('confirm with --yes')],
  ])('is only shown with %j', async (flags, error) => {
    const machines = new FakeMachines();
    const out = expect.stringMatching(
      /h2 +h2 +10.0.0.2 +worker +install docker.io and Shoal, join/,
    );
    expect(await machines.up('h1 h2', flags)).toEqual({ out, error, changes: [] });
    expect(machines.contexts.size + machines.records.size).toBe(0);
  });

  test('installs nothing on a host without apt that has Shoal and an engine', async () => {
    const machines = new FakeMachines();
    machines.facts.h1 = { ...installed, packages: '', architecture: '' };
    expect((await machines.up('h1')).changes).toEqual(['h1 start', 'h1 init']);
  });

  test.each([
    { packages: 'shoal half-configured' },
    { version: 'shoal 0.3.0-rc.1' },
    { engine: '' },
  ])('installs again on a host with %j', async (facts) => {
    const machines = new FakeMachines();
    machines.facts.h1 = { ...installed, ...facts };
    expect((await machines.up('h1')).changes).toContain('h1 install');
  });

  test('takes the addresses in --node-subnet', async () => {
    const machines = new FakeMachines();
    const addresses = '2: eth0    inet 10.0.0.1/24\n3: tun0    inet 100.64.0.1 peer 100.64.0.9/32';
    machines.facts.h1 = { addresses };
    await machines.up('h1 h2', {
      nodeSubnet: ['100.64.0.0/10', '10.0.0.2/32'],
      addressTest: false,
    });
    expect(machines.nodes()).toEqual(['h1 manager 100.64.0.1', 'h2 worker 10.0.0.2']);
  });
});

describe('nothing is changed', () => {
  test.each([
    [{ systemd: '' }, 'does not run systemd'],
    [{ architecture: 'arm64' }, 'no arm64'],
    [{ architecture: '' }, 'has no apt'],
    [{ machine: 'h1' }, 'the same machine as h1'],
    [{ hostname: 'h1' }, 'h1 has the same host name'],
    [{ free: '9000000\n1000' }, 'free, and the installation needs'],
    [{ snap: 'inactive\nenabled' }, 'Docker comes from a snap'],
    [{ versions: 'nftables 0.9.8-3.1+deb11u2' }, 'nftables 0.9.8 is too old: Shoal needs 1.0.2'],
    [{ swarm: 'active' }, 'shoal import swarm'],
    [{ swarm: '/var/lib/docker/swarm/docker-state.json' }, 'shoal import swarm'],
    [{ ...installed, version: 'shoal 0.10.0' }, 'newer than this'],
    [{ ...installed, version: 'shoal 0.1.0', packages: '' }, 'not from a Debian package'],
    [{ identity: 'x' }, '/var/lib/shoal holds a node of an earlier installation'],
    [{ addresses: '4: docker0    inet 172.17.0.1/16' }, 'addresses are none'],
    [{ addresses: '2: eth0    inet 203.0.113.2/24' }, '--node-subnet'],
  ])('for a host with %j', async (facts, cause) => {
    const machines = new FakeMachines();
    machines.facts.h2 = facts;
    const { error, changes } = await machines.up('h1 h2', { addressTest: false });
    expect([error.split('h2: ')[1], changes]).toEqual([expect.stringContaining(cause), []]);
  });

  test.each([
    ['h1 -oProxyCommand=x', {}, 'not an ssh destination'],
    ['h1 h2', { managers: '2' }, 'must be odd'],
    ['h1 h2', { managers: '3' }, 'more than the number of nodes'],
    ['h1', { nodeSubnet: ['eth0'] }, 'not an IPv4 subnet'],
    ['h1', { nodeSubnet: ['10.1.0.0/16'] }, 'outside --node-subnet'],
    ['h1', { context: 'a b' }, 'a context name has'],
  ])('for %s with %j', async (hosts, flags, cause) => {
    const error = expect.stringContaining(cause);
    expect(await new FakeMachines().up(hosts, flags)).toMatchObject({ error, changes: [] });
  });

  test('and every cause is named', async () => {
    const machines = new FakeMachines();
    machines.failing.add('h1 ssh');
    machines.facts.h3 = { systemd: '' };
    expect((await machines.up('h1 h2 h3')).error).toBe(
      'h1: no route\nh3: it does not run systemd\nnothing was changed',
    );
  });

  test("for a node of somebody else's cluster, unless a manager of it comes first", async () => {
    const machines = new FakeMachines();
    await machines.up('h1');
    machines.records.clear();
    machines.contexts.clear();
    const error = expect.stringContaining('h1: it is in another Shoal cluster');
    expect(await machines.up('h2 h1')).toMatchObject({ error, changes: [] });
    expect((await machines.up('h1 h2')).changes).toContain('h2 join');
  });

  test('for a node of another cluster whose data root is not the usual one', async () => {
    const machines = new FakeMachines();
    await machines.up('h2');
    machines.records.clear();
    Object.assign(machines.facts.h2, { identity: '', version: 'shoal 0.1.0' });
    const error = expect.stringContaining('h2: it is in another Shoal cluster');
    expect(await machines.up('h1 h2')).toMatchObject({ error, changes: [] });
  });

  test.each([
    ['h1 h2', undefined],
    ['h2', 'h1'],
    ['h2 h1', 'h1'],
  ])('for nodes of two clusters: %s with the context %s', async (hosts, context) => {
    const machines = new FakeMachines();
    await machines.up('h1');
    await machines.up('h2');
    const error = expect.stringContaining('h2: it is in another Shoal cluster');
    expect(await machines.up(hosts, { context })).toMatchObject({ error, changes: [] });
  });

  test.each([undefined, 'h1'])('if the context %s leads elsewhere', async (context) => {
    const machines = new FakeMachines();
    machines.contexts.set('h1', 'ssh://h9');
    machines.failing.add('h9 ssh');
    const error = expect.stringMatching(/context "h1"[^]*--context/);
    expect(await machines.up('h1', { context })).toMatchObject({ error, changes: [] });
  });
});

describe('a later run', () => {
  async function cluster(hosts: string, flags = {}): Promise<FakeMachines> {
    const machines = new FakeMachines();
    machines.facts.h1 = ufw();
    machines.facts.h2 = ufw();
    await machines.up(hosts, flags);
    return machines;
  }

  test('keeps the name that the first run has given', async () => {
    expect((await cluster('h1')).clusters[0].name).toBe('h1');
    const machines = await cluster('h1', { name: 'live' });
    expect((await machines.up('h1')).out).toContain('The cluster live of context');
    expect((await machines.up('h1 h2', { name: 'other' })).error).toContain('a cluster named live');
  });

  test.each(['h1 h2 h3 h4', 'h4 h2', 'h4'])('for %s changes and asks nothing', async (hosts) => {
    const machines = await cluster('h1 h2 h3 h4');
    const out = expect.stringContaining('needs no change');
    expect(await machines.up(hosts, { yes: false })).toEqual({ out, error: '', changes: [] });
    expect(machines.contexts.size).toBe(1);
  });

  test.each([
    ['h1 h2 h3', undefined],
    ['h3 h1', undefined],
    ['h3 h2', undefined],
    ['h3', 'h1'],
  ])(
    'for %s with the context %s opens the old firewalls, then adds the host',
    async (hosts, context) => {
      const machines = await cluster('h1 h2');
      const { changes } = await machines.up(hosts, { context });
      expect(changes.pop()).toBe('h3 join');
      expect(changes.toSorted()).toEqual(['h1 firewall', 'h2 firewall', 'h3 install', 'h3 start']);
      // A second manager would make the cluster depend on both.
      expect(machines.nodes().at(-1)).toBe('h3 worker 10.0.0.3');
      expect(machines.records.get('c1').destinations.size).toBe(3);
    },
  );

  test('says how a cluster that has grown gets three managers', async () => {
    const machines = await cluster('h1 h2');
    expect((await machines.up('h1 h3')).out).toContain('run "shoal node promote h2 h3"');
    expect((await machines.up('h1 h4', { managers: '1' })).out).not.toContain('promote');
  });

  test('changes no role', async () => {
    const machines = await cluster('h1 h2 h3', { managers: '1' });
    expect((await machines.up('h1 h2 h3')).changes).toEqual([]);
    expect((await machines.up('h1', { managers: '3' })).error).toContain('shoal node promote');
  });

  test('warns of a node that it cannot reach, and refuses one of another version', async () => {
    const machines = await cluster('h1 h2');
    machines.failing.add('h2 ssh');
    expect((await machines.up('h1 h3')).out).toContain('WARNING: node h2 was not reached');
    machines.facts.h3.version = 'shoal 0.1.0';
    expect((await machines.up('h1 h4')).error).toMatch(/^h3: .*shoal cluster upgrade/);
  });

  test('adds a reinstalled machine again once its old node is down', async () => {
    const machines = await cluster('h1 h2 h3 h4');
    machines.facts.h4 = {};
    expect((await machines.up('h1 h4')).error).toContain('a node of the cluster has the same');
    machines.clusters[0].nodes[3].state = 'down';
    expect((await machines.up('h1 h4')).changes).toContain('h4 join');
  });

  test('waits for a join that goes on in the background', async () => {
    const machines = new FakeMachines();
    machines.failing.add('h2 roles');
    expect((await machines.up('h1 h2 h3')).error).toBe('');
  });

  test('does not count the entries of failed joins', async () => {
    const machines = await cluster('h1');
    for (const [number, state] of [
      [2, 'down'],
      [3, 'unknown'],
    ]) {
      const address = `10.0.0.${number}`;
      machines.clusters[0].nodes.push({ id: address, host: '', address, role: 'manager', state });
    }
    const { error, out } = await machines.up('h1 h2 h3');
    expect([error, out]).toEqual(['', expect.not.stringContaining('cluster rm')]);
    expect(machines.nodes().slice(3)).toEqual(['h2 manager 10.0.0.2', 'h3 manager 10.0.0.3']);
    expect(await machines.up('h1 h2 h3')).toMatchObject({ error: '', changes: [] });
  });

  test.each(['h3 install', 'h2 firewall', 'h4 start', 'h1 init', 'h2 join', 'h4 join'])(
    'continues after %s has failed',
    async (step) => {
      const machines = new FakeMachines();
      machines.facts.h2 = ufw();
      machines.failing.add(step);
      const { error } = await machines.up('h1 h2 h3 h4');
      expect(error).toMatch(new RegExp(`^${step.slice(0, 2)}: .*(it broke|refused)\n[^]*again`));
      machines.failing.clear();
      expect((await machines.up('h1 h2 h3 h4')).error).toBe('');
      expect(machines.nodes().toSorted()).toEqual([
        'h1 manager 10.0.0.1',
        'h2 manager 10.0.0.2',
        'h3 manager 10.0.0.3',
        'h4 worker 10.0.0.4',
      ]);
      expect(machines.changes.filter((change) => change.endsWith('install'))).toHaveLength(4);
    },
  );
});

describe("a dead manager's replacement", () => {
  test.each([
    [3, 'down', 'h8'],
    [3, 'removed', 'h8'],
    [3, 'down', 'h2'],
    [5, 'down', 'h8'],
    [5, 'removed', 'h2'],
  ])(
    'of %i, with the old one %s: %s is a manager, and the next host is not',
    async (count, fate, host) => {
      const machines = new FakeMachines();
      await machines.up(hostsUpTo(count), { managers: String(count) });
      machines.facts.h2 = {};
      if (fate === 'down') machines.clusters[0].nodes[1].state = 'down';
      else machines.clusters[0].nodes.splice(1, 1);
      const { error, out } = await machines.up(host, { context: 'h1' });
      expect([error, out.includes('shoal cluster rm')]).toEqual(['', fate === 'down']);
      await machines.up('h9', { context: 'h1' });
      expect(machines.nodes().slice(-2).join()).toMatch(/manager .*,h9 worker/);
    },
  );
});

describe('without --context, while the current context is a cluster', () => {
  test.each([
    [['what', '', 'y'], 1, 'Add the hosts to'],
    [['n', 'y'], 2, 'Add the hosts to'],
    [[], 2, 'WARNING: this makes a second cluster'],
  ])('the answers %j leave %i clusters', async (answers, clusters, said) => {
    const machines = new FakeMachines();
    await machines.up('h1');
    machines.answers = [...answers];
    const { error } = await machines.up('h2', { currentContext: 'h1', yes: answers.length === 0 });
    expect([error, machines.clusters.length]).toEqual(['', clusters]);
    expect(machines.err).toContain(said);
  });

  test('a worker is recognised on a laptop that has no record', async () => {
    const machines = new FakeMachines();
    await machines.up('h1 h2');
    machines.records.clear();
    expect((await machines.up('h2', { currentContext: 'h1' })).out).toContain('needs no change');
  });
});

test.each([
  [{}, /add ann to the group docker[^]*can act as root/, true],
  [{ group: 'root' }, /the context will not work for ann/, false],
  [{ groups: 'ann docker' }, /Shoal, join/, false],
])('a user with a sudo password and %j', async (facts, plan, isAdded) => {
  const machines = new FakeMachines();
  machines.facts.h1 = { user: 'ann', ...facts };
  const { out, changes } = await machines.up('h1');
  expect([out, changes.includes('h1 group')]).toEqual([expect.stringMatching(plan), isAdded]);
});

test('--api sets the label and opens the port, also on later hosts, and --no-api ends it', async () => {
  const machines = new FakeMachines();
  Object.assign(machines.facts, { h1: ufw(), h2: ufw() });
  await machines.up('h1');
  expect(machines.facts.h1.ufw).not.toContain('2376');
  expect((await machines.up('h1', { api: true })).out).toContain('open 2376/tcp to everyone');
  expect((await machines.up('h1', { api: true })).out).toContain('needs no change');
  await machines.up('h1 h2');
  expect(machines.facts.h2.ufw).toContain('ufw allow 2376/tcp');
  expect(machines.clusters[0].spec.Labels).toEqual({ 'shoal.api': 'on' });
  expect((await machines.up('h1', { api: false, yes: false })).error).toContain('--yes');
  await machines.up('h1', { api: false });
  expect(machines.clusters[0].spec.Labels).toEqual({ 'shoal.api': 'off' });
});

test.each(['h1 install', 'h1 start', 'h1 init', 'h1 api', 'h2 join'])(
  "a failure of %s shows the end of that host's log",
  async (step) => {
    const machines = new FakeMachines();
    machines.facts[step.slice(0, 2)] = { aptLog: 'apt\n', journal: 'daemon\u001b\n' };
    machines.failing.add(step);
    expect((await machines.up('h1 h2', { api: true })).error).toContain(
      step === 'h1 install' ? '\n  | apt\n' : '\n  | daemon\\u001b\n',
    );
  },
);

test('--api opens no port on which another program listens', async () => {
  const machines = new FakeMachines();
  machines.facts.h1 = ufw();
  machines.failing.add('h1 api');
  expect((await machines.up('h1', { api: true })).error).toContain('expose another program');
  expect(machines.facts.h1.ufw).not.toContain('2376');
});

test('names old programs, and plain rules that block the other nodes', async () => {
  const machines = new FakeMachines();
  machines.facts.h2 = {
    versions: 'nftables 0.9.8-3\nrestic 0.11.0-1\nnftables nftables v1.0.9 (Old Doc Yak #3)',
    iptables: '-A INPUT -s 10.0.0.3/32 -p udp -j ACCEPT\n-A INPUT -j REJECT',
  };
  const { out, error } = await machines.up('h1 h2 h3');
  expect(error).toBe('');
  expect((out + machines.err).match(/WARNING: .*/g)).toEqual([
    'WARNING: h2: restic 0.11.0 is too old: Shoal needs 0.12.1 or newer for backups',
    expect.stringMatching(
      /h2: .*-s 10.0.0.1,10.0.0.3 -p tcp --dport 2377:2378 .*-s 10.0.0.1 -p udp --dport 4789:4790/,
    ),
  ]);
});

test("--no-api removes Shoal's rule from every node on which nothing else needs it", async () => {
  const machines = new FakeMachines();
  const own = { ufw: "ufw allow 2376/tcp comment 'Shoal'" };
  Object.assign(machines.facts, {
    h1: { ...own },
    h2: { ...own },
    h3: { ufw: 'ufw allow 2376/tcp' },
    h4: { ...own, apiusers: 'SHOAL_API_ADDR=0.0.0.0:2376' },
  });
  const closed = () =>
    ['h1', 'h2', 'h3', 'h4'].filter((host) =>
      machines.facts[host].ufw.includes('ufw delete allow 2376/tcp'),
    );
  await machines.up('h1 h2 h3 h4', { api: true });
  await machines.up('h1');
  expect(closed()).toEqual([]);
  machines.failing.add('h2 firewall');
  expect((await machines.up('h1', { api: false })).error).toContain('cannot close port 2376');
  machines.failing.clear();
  const { out, error } = await machines.up('h1', { api: false, yes: false });
  expect([out, error]).toEqual([expect.stringContaining('close 2376/tcp'), '']);
  expect(closed()).toEqual(['h1', 'h2']);
});

test('--no-api names a node whose firewall it cannot reach', async () => {
  const machines = new FakeMachines();
  await machines.up('h1 h2', { api: true });
  machines.failing.add('h2 ssh');
  expect((await machines.up('h1')).out).not.toContain('2376');
  expect((await machines.up('h1', { api: false })).out).toMatch(
    /WARNING: node h2 was not reached.* close 2376\/tcp there/,
  );
});
