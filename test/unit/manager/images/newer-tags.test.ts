import { beforeEach, describe, expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import { atOnce, keyed, UpdatesRig } from '../../../lib/manager/updates-rig.ts';

let rig;
beforeEach(() => void (rig = new UpdatesRig()));

describe('newer tags', () => {
  const blog = { web: { image: 'ghost:5.82.1' }, cache: { image: 'redis:alpine' } };
  const newer = (images) => images.map(({ State, NewerTags }) => [State, NewerTags]);
  const check = async () => newer(await rig.api.updates.check(rig.caller, 'shop'));
  const stored = async () => newer(await rig.api.updates.list(rig.caller.context, 'shop'));
  const found = { State: 'found', SameMajor: '5.130.2', LaterMajor: '6.0.3' };
  const mentioned = () => rig.messages.map((text) => /registry has (\S+)\./.exec(text)[1]);

  test('leave the state alone, outlast an update, and are unknown if the list fails', async () => {
    await rig.deploy(blog);
    expect((await check())[1]).toEqual(['up-to-date', { State: 'none' }]);
    rig.listed = ['5.9.0', '5.130.2', '6.0.3'];
    expect(await check()).toEqual([
      ['up-to-date', undefined],
      ['up-to-date', found],
    ]);
    await rig.updateImages();
    expect((await stored())[1]).toEqual(['up-to-date', found]);
    rig.listed = new ShoalError('unavailable', 'no answer');
    const Reason = 'the tags cannot be listed: no answer';
    expect((await check())[1]).toEqual(['up-to-date', { State: 'unknown', Reason }]);
  });

  test.each(['notify', atOnce])('are mentioned once by "%s", and never applied', async (mode) => {
    await rig.schedule(blog, keyed(mode), {});
    for (const listed of [
      ['5.83.0', '6.0.3'],
      new ShoalError('unavailable', 'no answer'),
      ['5.83.0', '6.0.3'],
      ['5.84.0', '6.0.3'],
      ['5.83.0', '6.0.3'],
    ]) {
      rig.listed = listed;
      await rig.live(48);
    }
    expect(rig.started).toEqual([]);
    await rig.deploy({ ...blog, web: { image: 'ghost:5.83.0' } }, keyed(mode));
    await rig.live(48);
    expect(mentioned()).toEqual(['ghost:5.83.0', 'ghost:6.0.3', 'ghost:5.84.0']);
  });

  test('are remembered in a bounded list that keeps the newest major version', async () => {
    await rig.schedule(blog, keyed('notify'), {});
    for (let minor = 100; minor < 160; minor += 1) {
      rig.listed = [`5.${minor}.0`, '6.0.3'];
      await check();
      await rig.live(1);
    }
    expect([mentioned().length, new Set(mentioned()).size]).toEqual([61, 61]);
    expect(rig.view.row(Table.stacks, 'shop').tags.mentions).toHaveLength(51);
  });

  test('are not mentioned without a schedule', async () => {
    await rig.deploy(blog);
    rig.listed = ['6.0.3'];
    await check();
    await rig.live(2);
    expect(rig.messages).toEqual([]);
  });
});
