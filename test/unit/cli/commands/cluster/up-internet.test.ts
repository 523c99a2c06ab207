import { describe, expect, test } from 'vitest';

import { FakeMachines } from '../../../../lib/cli/fake-machines.ts';

const ufw = 'Added user rules:';

/** Host `hN` gets the public address 203.0.113.N, and is alone in its private network unless `lan` is equal. */
function rented(...nats: string[]): FakeMachines {
  const machines = new FakeMachines();
  for (const [index, kind] of nats.entries())
    machines.network.nats[`h${index + 1}`] = {
      kind,
      address: `203.0.113.${index + 1}`,
      lan: index,
    };
  return machines;
}

describe('addresses', () => {
  test('are the public ones in two clouds with equal private ranges', async () => {
    const machines = rented('one-to-one', 'one-to-one');
    machines.facts.h1 = { ufw };
    expect((await machines.up('h1 h2')).error).toBe('');
    expect(machines.nodes()).toEqual(['h1 manager 203.0.113.1', 'h2 worker 203.0.113.2']);
    expect(machines.facts.h1.ufw).not.toContain('10.0.0.');
    expect((await machines.up('h1 h2')).changes).toEqual([]);
  });

  test('are the private ones in one cloud, unless they are given', async () => {
    const machines = rented('one-to-one', 'one-to-one');
    machines.network.nats.h2.lan = 0;
    expect((await machines.up('h1 h2', { plan: true })).out).toMatch(/10.0.0.1[^]*10.0.0.2/);
    await machines.up('h1 h2', { advertiseAddr: ['h1=203.0.113.1'] });
    expect(machines.nodes()).toEqual(['h1 manager 203.0.113.1', 'h2 worker 203.0.113.2']);
  });

  test('are found although a slow host starts its test late', async () => {
    const machines = new FakeMachines();
    machines.network.lateSeconds.h2 = 20;
    expect((await machines.up('h1 h2')).error).toBe('');
    expect(machines.nodes()).toEqual(['h1 manager 10.0.0.1', 'h2 worker 10.0.0.2']);
  });

  test('never include a floating one', async () => {
    const machines = new FakeMachines();
    machines.facts.h1 = {
      addresses:
        '2: eth0    inet 10.0.0.9/32 scope global eth0:shoal\\ x\n2: eth0    inet 10.0.0.1/24',
    };
    await machines.up('h1');
    expect(machines.nodes()).toEqual(['h1 manager 10.0.0.1']);
  });

  test.each(['2377/tcp', '4790/udp'])('with %s closed change nothing', async (port) => {
    const machines = new FakeMachines();
    machines.network.closed.add(`h1 ${port}`);
    const error = expect.stringContaining(
      `h1: it cannot be reached at 10.0.0.1 on ${port} from h2`,
    );
    expect(await machines.up('h1 h2')).toMatchObject({ error, changes: [] });
    expect((await machines.up('h1 h2', { addressTest: false })).changes).toContain('h2 join');
  });

  test('of a manager that a new host cannot reach change nothing', async () => {
    const machines = rented('one-to-one', 'one-to-one');
    await machines.up('h1');
    const error = expect.stringMatching(/^h1: .* at 10.0.0.1 .*SHOAL_ADVERTISE_ADDR/);
    expect(await machines.up('h1 h2')).toMatchObject({ error, changes: [] });
  });

  test('that a node has changed are admitted by the next run', async () => {
    const machines = new FakeMachines();
    machines.facts.h1 = { ufw };
    await machines.up('h1 h2');
    machines.facts.h2.movedTo = '10.0.0.77';
    await machines.up('h1 h2');
    expect(machines.facts.h1.ufw).toContain('from 10.0.0.77 ');
  });

  test('that cannot be tested are a warning', async () => {
    const machines = new FakeMachines();
    machines.failing.add('h2 probe');
    const out = expect.stringContaining('the addresses of h2 were not tested: it broke');
    expect(await machines.up('h1 h2')).toMatchObject({ out, error: '' });
  });

  test.each([
    [['10.0.0.1'], 'is not HOST=ADDRESS'],
    [['h1=127.0.0.1'], 'is not HOST=ADDRESS'],
    [['h3=10.0.0.3'], 'one of the hosts'],
    [['h1=10.0.0.1', 'h1=10.0.0.2'], 'second address'],
    [['h1=10.0.0.1', 'h2=10.0.0.1'], 'another host'],
    [['h1=10.0.0.7'], 'cannot be reached at 10.0.0.7'],
  ])('%j are refused', async (advertiseAddr, cause) => {
    const error = expect.stringContaining(cause);
    expect(await new FakeMachines().up('h1 h2', { advertiseAddr })).toMatchObject({
      error,
      changes: [],
    });
  });
});

describe('a host behind NAT', () => {
  test("becomes a worker, is admitted by its router's address, and hinders no later host", async () => {
    const machines = rented('one-to-one', 'masquerade', 'masquerade', 'one-to-one');
    machines.facts.h1 = { ufw };
    expect((await machines.up('h1 h2')).out).toContain('203.0.113.2 (behind NAT)');
    expect(machines.facts.h1.ufw).toContain('from 203.0.113.2 ');
    expect((await machines.up('h1 h3')).out).toContain('h3 has no path to h2');
    const out = expect.not.stringContaining('promote');
    expect(await machines.up('h1 h4')).toMatchObject({ out, error: '' });
  });

  test('keeps its private address for a neighbour behind the same router', async () => {
    const machines = rented('one-to-one', 'masquerade');
    machines.network.nats.h3 = machines.network.nats.h2;
    machines.facts.h1 = { ufw };
    await machines.up('h1 h2 h3', { managers: '1' });
    expect(machines.nodes().slice(1)).toEqual(['h2 worker 10.0.0.2', 'h3 worker 10.0.0.3']);
    expect(machines.facts.h1.ufw).toContain('from 203.0.113.2 ');
  });

  test.each([
    ['h2 h1', {}, /^h2: it is behind NAT.*cannot be a manager/],
    ['h1 h2', { encrypt: false }, /^h2: it is behind NAT.*needs an encrypted cluster/],
  ])('is refused in %s with %j', async (hosts, flags, cause) => {
    const error = expect.stringMatching(cause);
    expect(await rented('one-to-one', 'masquerade').up(hosts, flags)).toMatchObject({
      error,
      changes: [],
    });
  });
});

describe('encryption', () => {
  test.each([
    [{}, 'nodes: encrypted with WireGuard'],
    [{ encrypt: false }, 'nodes: not encrypted'],
  ])('with %j is in the plan, and stays when the cluster grows', async (flags, line) => {
    const machines = new FakeMachines();
    expect((await machines.up('h1', flags)).out).toContain(line);
    expect((await machines.up('h1 h2')).out).toContain(line);
  });

  test("is named as the cause if only WireGuard's port is closed", async () => {
    const machines = new FakeMachines();
    machines.network.closed.add('h1 4790/udp').add('h1 4789/udp');
    expect((await machines.up('h1 h2')).error).not.toContain('--no-encrypt');
    machines.network.closed.delete('h1 4789/udp');
    expect((await machines.up('h1 h2')).error).toContain('--no-encrypt');
    expect((await machines.up('h1 h2', { encrypt: false })).error).toBe('');
  });

  test('with a dead tunnel fails, also the second time', async () => {
    const machines = new FakeMachines();
    machines.failing.add('h2 handshake');
    for (const _ of [1, 2])
      expect((await machines.up('h1 h2')).error).toContain('h2: it lacks a WireGuard tunnel');
  });

  test.each([{}, { architecture: '', version: 'shoal 0.3.0', engine: 'x' }])(
    'starts no cluster if a host with %j gets no WireGuard',
    async (facts) => {
      const machines = new FakeMachines();
      machines.facts.h2 = { ...facts, lacking: 'wireguard-go' };
      expect((await machines.up('h1 h2')).error).toMatch(/^h2: .*wireguard-go.*--no-encrypt/);
      expect(machines.clusters).toEqual([]);
      expect((await machines.up('h1 h2', { encrypt: false })).error).toBe('');
    },
  );
});

test('a tool that the distribution lacks is left out until apt offers it', async () => {
  const machines = new FakeMachines();
  machines.facts.h1 = { lacking: 'lego' };
  expect((await machines.up('h1')).error).toBe('');
  expect((await machines.up('h1')).changes).toEqual([]);
  machines.facts.h1.offered = 'lego';
  expect((await machines.up('h1')).changes).toEqual(['h1 tools']);
});

test('a script without --yes succeeds if only optional tools are missing', async () => {
  const machines = new FakeMachines();
  await machines.up('h1');
  machines.facts.h1 = { ...machines.facts.h1, lacking: 'lego', offered: 'lego' };
  const out = expect.stringMatching(/needs no change.*h1 lacks optional tools: lego.*--yes/s);
  expect(await machines.up('h1', { yes: false })).toEqual({ out, error: '', changes: [] });
  expect((await machines.up('h1 h2', { yes: false })).error).toContain('confirm with --yes');
});
