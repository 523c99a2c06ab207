/** Runs `shoal volume standby` against the control API. */
import { describe, expect, it } from 'vitest';
import { comebackRemedy } from '../../../../manager/reports/problems/comeback.ts';
import { runVolumeStandby } from '../../../../cli/commands/standby/standby.ts';
import { addChange } from '../../../../manager/standby/api/standby-changes.ts';
import { putHome, putOperation } from '../../../../manager/volumes/rules/changes.ts';
import {
  Conversion,
  NodeState,
  Table,
  VolumeOperationState,
} from '../../../../proto/gen/objects.ts';
import { db, gib, mount, sized, StandbyLabelRig } from '../../../lib/manager/standby-label-rig.ts';

class Rig extends StandbyLabelRig {
  text = '';

  /** Runs a verb. `meanwhile` plays the cluster during each of its pauses. */
  async shoal(verb, flags = {}, meanwhile = () => undefined, names = ['shop_data']) {
    const { context } = this.caller;
    const call = ({ body, query }) =>
      body === undefined
        ? this.api.volumes.inspect(context, query.name, { measure: false })
        : this.api.standbys.change(context, {
            verb,
            names: body.Names,
            sizeBytes: body.Size ?? 0,
            nodeRef: body.Node ?? '',
            token: body.Token ?? '',
            isDryRun: body.DryRun === true,
          });
    const sleep = async () => {
      this.advance(20_000);
      meanwhile();
    };
    const print = (text) => (this.text += text);
    const cli = {
      api: { call },
      out: print,
      err: print,
      clock: { nowMs: () => this.nowMs, sleep },
      terminal: { isInteractive: () => false },
    };
    this.text = '';
    await runVolumeStandby(cli, { verb, names, flags }, context.signal);
    return this.text;
  }
}

async function paired() {
  const rig = new Rig();
  await rig.deployPaired();
  return rig;
}

describe('add', () => {
  it('changes nothing with --plan, reports a failure, and succeeds only in sync', async () => {
    const rig = new Rig();
    await rig.deployPlain();
    const size = '1G';
    expect(await rig.shoal('add', { size, plan: true })).toContain('shop_db stops');
    expect(rig.row().home.standby).toBeUndefined();
    await expect(rig.shoal('add', { size }, () => rig.endConversions('no loop'))).rejects.toThrow(
      'failed: no loop',
    );
    await expect(rig.shoal('add', { size }, () => rig.endConversions())).rejects.toThrow(
      'is still waiting',
    );
    expect(await rig.shoal('add', { size }, () => rig.reportPairs())).toContain('on n3 is in sync');
  });

  it('refuses bad input by name', async () => {
    const rig = new Rig();
    const all = ['shop_data', 'shop_logs'];
    await rig.deployPlain({ db: { volumes: [mount('data'), mount('logs')] } }, all);
    rig.dataBytes = 2 * gib;
    for (const [names, flags, text] of [
      [all, { size: '20' }, 'invalid size "20"'],
      [all, { size: '2G' }, 'at least 3G'],
      [all, { size: '30G' }, 'on the home, n2: it has 50GiB'],
      [all, { node: 'n1' }, 'on n1: the module drbd is missing'],
      [all, { node: 'n2' }, 'it is the home'],
      [['shop_data'], {}, 'shop_logs at /logs has no standby'],
      [['data'], {}, 'volume data not found'],
      [['/srv'], {}, 'host path /srv'],
    ] as const)
      await expect(rig.shoal('add', { size: '5G', ...flags }, undefined, names)).rejects.toThrow(
        text,
      );
    expect(rig.row().operation).toBeUndefined();
  });

  it('commits only one of two sets that took the same minor', async () => {
    const rig = new Rig();
    const all = ['shop_data', 'shop_logs'];
    await rig.deployPlain({ db, log: { volumes: [mount('logs')] } }, all);
    const sets = all.map((id) =>
      addChange(rig.view, {
        names: [id],
        rows: [rig.row(id)],
        sizeBytes: gib,
        nodeRef: '',
        start: { id, startedAtMs: 1 },
      }),
    );
    expect(sets.map((set) => rig.try(set))).toEqual([true, false]);
  });
});

it('an operator moves a volume only to its standby', async () => {
  const rig = await paired();
  rig.host('n1', { error: '', freeBytes: 50 * gib });
  const move = (role, nodeRef) =>
    rig.api.volumeMoves.begin(
      { ...rig.caller.context, role },
      { name: 'shop_data', nodeRef, overwrite: false, isDryRun: true },
    );
  await expect(move('operator', 'n1')).rejects.toThrow('needs the admin role');
  expect((await move('operator', 'n3')).To).toBe('n3');
  expect((await move('admin', 'n1')).To).toBe('n1');
});

it('grow waits for the file system, and never shrinks', async () => {
  const rig = await paired();
  expect(await rig.shoal('grow', { size: '2G' }, () => rig.reportPairs())).toMatch(
    /growing\nshop_data has 2GiB now/,
  );
  await expect(rig.shoal('grow', { size: '1G' })).rejects.toThrow('cannot shrink');
});

it('rm is refused while the label would undo it, and asks', async () => {
  const rig = await paired();
  await expect(rig.shoal('remove', { yes: true })).rejects.toThrow('First remove the label');
  await rig.deploy({ db }, sized());
  await expect(rig.shoal('remove')).rejects.toThrow('confirm with --yes');
  const text = await rig.shoal('remove', { yes: true }, () => {
    const { id, home, operation } = rig.row();
    expect(operation).toMatchObject({ conversion: Conversion.conversionToPlain, toNodeId: 'n2' });
    const done = { ...operation, state: VolumeOperationState.operationDone };
    rig.fixture.change({
      ops: [putHome(id, { ...home, standby: undefined }), putOperation(id, done)],
    });
  });
  expect(text).toContain('shop_data is a plain volume on n2');
});

it('promote takes only a whole copy of a waiting volume, after saying what may be lost', async () => {
  const rig = await paired();
  const promote = (node, yes = true) =>
    rig.shoal('promote', { node, yes }, () => rig.reportPairs());
  await expect(promote('n3')).rejects.toThrow('nothing to override');
  const { id, home } = rig.row();
  rig.fixture.change({
    ops: [putHome(id, { ...home, standby: { ...home.standby, isInSync: false } })],
  });
  rig.nodeState('n2', NodeState.nodeDown);
  rig.reportPairs({ isConnected: false, disk: 'Inconsistent' });
  await expect(promote('n3')).rejects.toThrow('in the middle of a resync');
  rig.reportPairs({ isConnected: false, disk: 'Outdated' });
  await expect(promote('n1')).rejects.toThrow('its copies are on n2 and n3');
  await expect(promote('n2')).rejects.toThrow('does not respond');
  await expect(promote('n3', false)).rejects.toThrow('nothing was changed');
  expect(rig.text).toMatch(/behind since .* may be lost.*Switch it off.*kept as diverged/s);
  const { view } = rig.fixture;
  expect(comebackRemedy(view, id, home.standby.sinceMs + 300_000)).toMatch(
    /^run "shoal volume standby promote shop_data n3" .* 5 minutes old/,
  );
  expect(await promote('n3')).toContain('n3 serves shop_data');
  expect(view.rows(Table.incidents).map(({ record }) => record)).toMatchObject([
    { name: id, sinceMs: home.standby.sinceMs },
  ]);
  const { standby, staleCopyIds } = rig.row().home;
  expect([standby.standbyCopyId, ...staleCopyIds]).not.toContain(home.standby.homeCopyId);
});
