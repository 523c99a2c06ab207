/** The whole output of `cluster upgrade` and `cluster reboot`, which docs/guides/upgrading.md quotes. */
import { expect, test } from 'vitest';

import { runClusterReboot } from '../../../../../cli/commands/cluster/reboot.ts';
import { runClusterUpgrade } from '../../../../../cli/commands/cluster/upgrade.ts';
import { RollRig } from '../../../../lib/cli/roll-rig.ts';

async function outputOf(rig, verb, flags = {}) {
  const merged = (context, ports, ...rest) => {
    const packages = { ...ports.packages, version: '0.8.0' };
    return verb({ ...context, err: context.out }, { ...ports, packages }, ...rest);
  };
  expect(await rig.run(merged, { sshUser: 'admin', ...flags })).toBe('');
  return rig.out;
}

test('cluster upgrade', async () => {
  const rig = Object.assign(new RollRig({ version: '0.7.0' }), { release: '0.8.0' });
  expect(await outputOf(rig, runClusterUpgrade)).toMatchInlineSnapshot(`
    "Upgrade to Shoal 0.8.0, one node at a time. Containers keep running, and there is no way back.

    NODE      ROLE      SSH              VERSION   ACTION
    m2        manager   admin@10.0.0.2   0.7.0     upgrade
    m3        manager   admin@10.0.0.3   0.7.0     upgrade
    m1        leader    admin@10.0.0.1   0.7.0     upgrade
    w1        worker    admin@10.0.0.4   0.7.0     upgrade

    Until this command ends, failovers take up to two minutes, so that a slow restart moves no task. If it is killed, run it again.
    m2: installing Shoal 0.8.0
      waiting: admin@10.0.0.2: no route
    m2: healthy
    m3: installing Shoal 0.8.0
      waiting: admin@10.0.0.3: no route
    m3: healthy
    m1: installing Shoal 0.8.0
      waiting: admin@10.0.0.1: no route
    m1: healthy
    w1: installing Shoal 0.8.0
      waiting: admin@10.0.0.4: no route
    w1: healthy
    4 nodes upgraded to Shoal 0.8.0
    "
  `);
});

test('cluster reboot', async () => {
  const rig = new RollRig({ version: '0.8.0' });
  expect(await outputOf(rig, runClusterReboot)).toMatchInlineSnapshot(`
    "Reboot, one node at a time. Tasks with local data stop and wait for their node; the others move.

    NODE      ROLE      SSH              SERVICES INTERRUPTED
    m2        manager   admin@10.0.0.2   -
    m3        manager   admin@10.0.0.3   -
    m1        leader    admin@10.0.0.1   -
    w1        worker    admin@10.0.0.4   db

    m2: draining
    m2: rebooting
      waiting: admin@10.0.0.2: no route
    m2: healthy
    m3: draining
    m3: rebooting
      waiting: admin@10.0.0.3: no route
    m3: healthy
    m1: draining
    m1: rebooting
      waiting: admin@10.0.0.1: no route
    m1: healthy
    w1: draining
    w1: rebooting
      waiting: admin@10.0.0.4: no route
    w1: healthy
    4 nodes rebooted
    "
  `);
});
