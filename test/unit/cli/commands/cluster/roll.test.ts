/** Shows the order, the refusals and the resumption of `cluster upgrade` and `cluster reboot`. */
import { describe, expect, test } from 'vitest';

import { runClusterReboot as reboot } from '../../../../../cli/commands/cluster/reboot.ts';
import { compareVersions } from '../../../../../cli/commands/cluster/roll-nodes.ts';
import { runClusterUpgrade as upgrade } from '../../../../../cli/commands/cluster/upgrade.ts';
import { DaemonError } from '../../../../../cli/commands/context.ts';
import { RollRig } from '../../../../lib/cli/roll-rig.ts';

const old = (options = {}) => new RollRig({ version: '0.7.0', ...options });
const turn = (name) => [
  `drain ${name} (reboot)`,
  `reboot ${name}`,
  `active ${name}`,
  'rebalance web',
];
const rebooted = (rig) => rig.log.filter((entry) => entry.startsWith('reboot '));
const installed = (rig) => rig.log.filter((entry) => entry.startsWith('install '));
const labelsOf = (rig) => rig.nodes.flatMap(({ spec }) => Object.keys(spec.Labels));

test('versions compare by number, and a pre-release comes first', () => {
  const sorted = ['0.3.0-rc.2', '0.3.0-rc.10', '0.3.0', '0.10.0'];
  expect(sorted.toReversed().toSorted(compareVersions)).toEqual(sorted);
});

describe('cluster upgrade', () => {
  test('takes the outdated managers, the leader last, and then the workers, and unlocks them', async () => {
    const rig = Object.assign(old(), { unlockKey: 'key' });
    rig.node('m2').version = '0.8.0';
    expect(await rig.run(upgrade)).toBe('');
    expect(await rig.run(upgrade)).toBe('');
    expect(installed(rig)).toEqual(['install m3', 'install m1', 'install w1']);
  });

  test('changes nothing with --plan, or without a confirmation', async () => {
    const rig = old();
    expect(await rig.run(upgrade, { plan: true, sshUser: 'me' })).toBe('');
    expect(rig.out).toMatch(/m1 +leader +me@10\.0\.0\.1 +0\.7\.0 +upgrade/);
    expect(await rig.run(upgrade, { yes: false })).toContain('confirm with --yes');
    expect(rig.log).toEqual([]);
  });

  test.each([
    ['There is no downgrade', 'w1', { version: '0.9.0' }, {}],
    ['w1 runs a release of Shoal before 0.7.0', 'w1', { version: '0.6.0' }, { skip: ['w1'] }],
    ['m3 is down. Bring it back, or leave it out', 'm3', { upAtMs: Infinity }, {}],
    ['would lose their quorum', 'm3', { upAtMs: Infinity }, { skip: ['m3', 'w1'] }],
    ['not the systemd service of the Debian package', 'w1', { isFromNpm: true }, {}],
    ['10.0.0.2 is the manager m2', 'w1', { address: '10.0.0.2' }, {}],
    ['upgrade or demote m1 first', 'w1', {}, { node: ['w1'] }],
  ])('refuses with "%s"', async (cause, name, facts, flags) => {
    const rig = old();
    Object.assign(rig.node(name), facts);
    expect(await rig.run(upgrade, flags)).toContain(cause);
    expect(rig.log).toEqual([]);
  });

  test('finds nodes through named hosts and the record', async () => {
    const rig = old();
    rig.node('m2').sshHost = 'named';
    rig.node('w1').sshHost = 'recorded';
    expect(await rig.run(upgrade)).toMatch(/m2: cannot reach the node[^]*w1: cannot reach/);
    const records = new Map([['c1', { destinations: new Map([['w1', 'recorded']]) }]]);
    expect(await rig.run(upgrade, { records }, ['me@named'])).toBe('');
  });

  test('stops at a node that does not return, and does not pass it the next time', async () => {
    const rig = old();
    rig.onLog = (last) => last === 'install m2' && (rig.node('m2').upAtMs = Infinity);
    rig.journal = 'bad option';
    expect(await rig.run(upgrade)).toMatch(
      /^Stopped at m2: after 5m.*\n {2}\| bad option\n.*journalctl -u shoal/,
    );
    expect(await rig.run(upgrade)).toContain('m2 is down');
    expect(installed(rig)).toEqual(['install m2']);
  });

  test.each(['m2', 'm1'])(
    'interrupted at %s, the next run upgrades each node once',
    async (name) => {
      const rig = old();
      rig.onLog = (last) => last.endsWith(name) && rig.controller.abort(new Error('interrupted'));
      expect(await rig.run(upgrade)).toContain(`Stopped at ${name}: interrupted`);
      rig.nowMs = rig.node(name).upAtMs;
      expect(await rig.run(upgrade)).toBe('');
      expect(installed(rig)).toEqual(['m2', 'm3', 'm1', 'w1'].map((one) => `install ${one}`));
    },
  );

  test('does not pass an upgraded node that is unhealthy, though the cluster calls it ready', async () => {
    const rig = old();
    Object.assign(rig.node('m2'), { version: '0.8.0', error: 'no session' });
    expect(await rig.run(upgrade)).toMatch(/^Stopped at m2: .*no session/);
    expect(installed(rig)).toEqual([]);
  });

  test('stops when a service does not recover', async () => {
    const rig = old();
    rig.onLog = (last) => last === 'install m2' && (rig.isWebBroken = true);
    expect(await rig.run(upgrade)).toContain('service web runs 2 of 3 tasks');
    expect(installed(rig)).toEqual(['install m2']);
  });
});

describe('the heartbeat period during an upgrade', () => {
  const installs = ['m2', 'm3', 'm1', 'w1'].map((name) => `install ${name}`);

  test('is raised before the first node and reset after the last, but not by a plan', async () => {
    const rig = old();
    rig.swarm = { Labels: { own: 'x' }, Dispatcher: { HeartbeatPeriod: 7e9 } };
    expect(await rig.run(upgrade, { plan: true })).toBe('');
    expect(rig.out).toContain('failovers take up to two minutes');
    expect(await rig.run(upgrade)).toBe('');
    expect(rig.log).toEqual(['heartbeat 40s', ...installs, 'heartbeat 7s']);
    expect(rig.swarm.Labels).toEqual({ own: 'x' });
  });

  test('is reset after an interruption', async () => {
    const rig = old();
    rig.onLog = (last) => last === 'install m2' && rig.controller.abort(new Error('interrupted'));
    expect(await rig.run(upgrade)).toContain('Stopped at m2: interrupted');
    expect(rig.log).toEqual(['heartbeat 40s', 'install m2', 'heartbeat 5s']);
  });

  test.each([
    ['0.7.0', 40, [...installs, 'heartbeat 7s']],
    ['0.8.0', 40, ['heartbeat 7s']],
    ['0.8.0', 20, ['heartbeat 20s']],
  ])('is reset after a killed run, with nodes of %s and %i s', async (version, period, log) => {
    const rig = old({ version });
    const Labels = { 'shoal.upgrade.heartbeat': '7000' };
    rig.swarm = { Labels, Dispatcher: { HeartbeatPeriod: period * 1e9 } };
    expect(await rig.run(upgrade, { plan: true })).toBe('');
    expect(rig.log).toEqual([]);
    expect(await rig.run(upgrade)).toBe('');
    expect([rig.log, rig.swarm.Labels]).toEqual([log, {}]);
  });

  test('is reset after an interruption while the only manager is away', async () => {
    const rig = old({ managers: 1 });
    rig.onLog = (last) => last === 'install m1' && rig.controller.abort(new Error('interrupted'));
    expect(await rig.run(upgrade)).toContain('Stopped at m1: interrupted');
    expect(rig.log).toEqual(['heartbeat 40s', 'install m1', 'heartbeat 5s']);
  });

  test('stays for a run that has taken the lock unnoticed', async () => {
    const rig = old();
    rig.onLog = (last) => {
      if (last !== 'install m2') return;
      rig.lock.Spec.Labels.run = 'other';
      rig.controller.abort(new Error('interrupted'));
    };
    expect(await rig.run(upgrade)).toContain('lost its lock');
    expect([rig.log, rig.err.includes('Warning')]).toEqual([
      ['heartbeat 40s', 'install m2'],
      false,
    ]);
  });

  test('stays if it is longer already', async () => {
    const rig = old();
    rig.swarm.Dispatcher.HeartbeatPeriod = 60e9;
    expect(await rig.run(upgrade)).toBe('');
    expect(rig.log).toEqual(installs);
  });

  test.each([
    [0, 'cannot raise the heartbeat period'],
    [1, 'cannot reset the heartbeat period'],
  ])('is named if the cluster accepts only %i changes of it', async (accepted, warning) => {
    const rig = old();
    let changes = 0;
    rig.onRequest = ({ path }) => {
      if (path === '/swarm/update' && changes++ >= accepted) throw new DaemonError(403, 'denied');
    };
    expect(await rig.run(upgrade)).toBe('');
    expect(rig.err).toMatch(new RegExp(`${warning}.*denied`));
  });
});

describe('cluster reboot', () => {
  test('does not reboot a node that a floating address has not left', async () => {
    const rig = new RollRig();
    rig.addresses = () => [
      { Address: '10.0.0.50', Moving: rig.log.length > 0, Nodes: [], Errors: [] },
    ];
    expect(await rig.run(reboot)).toContain('10.0.0.50 has not moved yet');
    expect(rebooted(rig)).toEqual([]);
  });

  test.each([
    [{}, true],
    [{ drainDelay: '0s' }, false],
  ])('with a route and %j, waits for load balancers: %s', async (flags, waits) => {
    const rig = Object.assign(new RollRig(), { routes: [{}] });
    expect(await rig.run(reboot, flags)).toBe('');
    expect(rig.err.includes('load balancers')).toBe(waits);
  });

  test('drains, reboots, reactivates and rebalances one node at a time', async () => {
    const rig = new RollRig();
    expect(await rig.run(reboot)).toBe('');
    expect(rig.out).toMatch(/m1 +leader +10\.0\.0\.1 +-\nw1 +worker +10\.0\.0\.4 +db\n/);
    expect(rig.log).toEqual(['m2', 'm3', 'm1', 'w1'].flatMap(turn));
    expect(labelsOf(rig)).toEqual([]);
  });

  test('stops the database only once the replacement of web runs, and names its node in the lock', async () => {
    const rig = new RollRig();
    const stops = [];
    rig.onRequest = ({ path }) => {
      const { Availability, Labels } = rig.node('w1').spec;
      if (!path.endsWith('/drain') || Availability !== 'drain') return undefined;
      const StopsLast = Labels['shoal.reboot'].endsWith(',preparing');
      const Replacement = {
        Node: 'm1',
        Error: '',
        State: rig.nowMs < 120_000 ? 'preparing' : 'running',
      };
      if (!StopsLast) stops.push([Replacement.State, rig.lock.Spec.Labels.node]);
      return [
        { Name: 'db.1', StopsLast, State: StopsLast ? 'active' : 'stopped' },
        { Name: 'web.1', State: 'stopped', Replacement },
      ];
    };
    expect(await rig.run(reboot, { node: ['w1'] })).toBe('');
    expect(stops).toEqual([['running', 'w1']]);
  });

  test('works with one manager, after a warning', async () => {
    const rig = new RollRig({ managers: 1 });
    expect(await rig.run(reboot)).toBe('');
    expect(rig.err).toContain('Warning: with one manager');
    expect(rebooted(rig)).toEqual(['reboot m1', 'reboot w1']);
  });

  test('restores a pause, and leaves a drain alone', async () => {
    const rig = new RollRig();
    rig.node('m2').spec.Availability = 'pause';
    rig.node('w1').spec.Availability = 'drain';
    expect(await rig.run(reboot, { node: ['m2', 'w1'] })).toBe('');
    expect(rig.log).toEqual([...turn('m2').slice(0, 3), 'pause m2', 'reboot w1']);
  });

  test.each(['m3', 'm1'].flatMap((name) => turn(name).slice(0, 3)))(
    'interrupted after "%s", the next run reboots each node once',
    async (entry) => {
      const rig = new RollRig();
      rig.onLog = (last) => last === entry && rig.controller.abort(new Error('interrupted'));
      const message = await rig.run(reboot);
      const isDrained = rig.nodes.some(({ spec }) => spec.Availability === 'drain');
      expect([message.includes('is still drained'), isDrained]).toEqual(
        [1, 2].map(() => entry.startsWith('reboot')),
      );
      rig.onLog = () => {};
      expect(await rig.run(reboot, {}, ['10.0.0.2'])).toBe('');
      expect(rebooted(rig)).toEqual(['m2', 'm3', 'm1', 'w1'].map((name) => `reboot ${name}`));
      expect(rig.nodes.filter(({ spec }) => spec.Availability !== 'active')).toEqual([]);
      expect(labelsOf(rig)).toEqual([]);
    },
  );

  test.each([
    ['web.1: stopping', { taskState: 'stopping' }],
    ['systemctl reboot failed: inhibited', { refusal: 'inhibited' }],
  ])('ends the drain after "%s"', async (cause, facts) => {
    const rig = new RollRig();
    Object.assign(rig.node('m2'), facts);
    expect(await rig.run(reboot)).toContain(`${cause}\nm2 was not rebooted, and is active again`);
    expect(rig.log).toEqual(['drain m2 (reboot)', 'active m2']);
  });

  const moving = [{ Name: 'pg', Copies: [], Operation: { Kind: 'move' } }];
  const backup = { NodeID: 'm2', Node: 'm2', Activity: { Text: 'backing up' } };

  test.each([
    ['a move of volume pg has not ended', 'volumes', moving],
    ['volume pg on m2: backing up', 'volumes', [{ Name: 'pg', Copies: [backup] }]],
    ['job dump has not ended', 'jobTasks', [{ ServiceID: 'dump', Status: { State: 'running' } }]],
  ])('waits with "%s"', async (cause, kind, busy) => {
    const rig = new RollRig();
    rig[kind] = () => (rig.nowMs < 400_000 ? busy : []);
    expect(await rig.run(reboot)).toContain(`after 5m, ${cause}`);
    expect(rig.log).toEqual([]);
    expect(await rig.run(reboot)).toBe('');
  });

  test('waits for a volume operation that begins during the drain, but not for ended work', async () => {
    const rig = new RollRig();
    const ended = [{ Name: 'pg', Copies: [], Operation: { Kind: 'move', EndedAt: 'then' } }];
    rig.volumes = () => (rig.log.length > 0 ? moving : ended);
    rig.jobTasks = () => [{ ServiceID: 'dump', Status: { State: 'complete' } }];
    expect(await rig.run(reboot)).toContain('a move of volume pg has not ended');
    expect(rig.log).toEqual(['drain m2 (reboot)', 'active m2']);
  });

  test('refuses a node whose next kernel lacks DRBD', async () => {
    const rig = new RollRig();
    const Subject = { ID: rig.nodes[1].name };
    rig.problems = [
      { Kind: 'next-kernel-lacks-drbd', Subject, Cause: 'no drbd', Remedy: 'install it' },
    ];
    expect(await rig.run(reboot)).toContain('no drbd: install it');
  });

  test('refuses the machine that it runs on', async () => {
    expect(await new RollRig().run(reboot, { ownBootId: 'm1-1\n' })).toContain(
      'm1 is this machine',
    );
  });
});

test.each([
  ['upgrade', upgrade, old],
  ['reboot', reboot, () => new RollRig()],
])(
  'cluster %s outwaits a long resync, and stops at a standby that stays behind',
  async (_, run, newRig) => {
    const rig = newRig();
    rig.volumes = () => {
      const later = rig.nowMs < 400_000 ? 'resyncing' : 'behind';
      const State = rig.log.some((entry) => /^(?:install|reboot)/.test(entry)) ? later : 'in-sync';
      return [{ Name: 'pg', Copies: [], Standby: { NodeID: 'm2', State } }];
    };
    expect(await rig.run(run)).toMatch(
      /^Stopped at m2: the standby of volume pg is not in sync: behind/,
    );
  },
);

describe('the lock', () => {
  const heldBy = (run) => ({
    ID: 'lock',
    Version: { Index: 99 },
    UpdatedAt: new Date(0).toISOString(),
    Spec: { Labels: { run, holder: 'bob' } },
  });

  test('admits one of two runs that start together, and names it to the other', async () => {
    const rig = old();
    expect(await Promise.all([rig.run(upgrade), rig.run(upgrade)])).toEqual([
      '',
      expect.stringContaining('"shoal cluster upgrade" of ann@laptop is working'),
    ]);
    expect([installed(rig).length, rig.lock]).toEqual([4, undefined]);
  });

  test('of a killed run expires, and does not hold back a plan', async () => {
    const rig = Object.assign(old(), { lock: heldBy('other'), nowMs: 100_000 });
    expect(await rig.run(upgrade)).toMatch(/^bob .* expires in 20 s/);
    expect(await rig.run(upgrade, { plan: true })).toBe('');
    rig.nowMs = 120_000;
    expect(await rig.run(upgrade)).toBe('');
  });

  test('of a run that was killed on this machine is free at once', async () => {
    expect(await Object.assign(old(), { lock: heldBy('ended') }).run(upgrade)).toBe('');
  });

  test('is renewed during a long wait', async () => {
    const rig = new RollRig();
    const ages = [];
    rig.node('m2').taskState = 'stopping';
    rig.onRequest = () => {
      if (rig.lock) ages.push(rig.nowMs - Date.parse(rig.lock.UpdatedAt));
    };
    expect(await rig.run(reboot)).toContain('after 5m');
    expect(Math.max(...ages)).toBeLessThan(60_000);
  });

  test.each([
    ['install m2', upgrade, old()],
    ['drain m2 (reboot)', reboot, new RollRig()],
  ])('lost after "%s", the run changes nothing more', async (entry, verb, rig) => {
    rig.onLog = (last) => last === entry && (rig.lock = heldBy('other'));
    expect(await rig.run(verb)).toContain('lost its lock on the cluster: bob has taken it');
    expect([rig.log.at(-1), rig.lock]).toEqual([entry, heldBy('other')]);
  });
});
