import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { newCopyRecord, NodeState, TaskState } from '../../../../proto/gen/objects.ts';
import { cutOff } from '../../../../proto/streams/frames.ts';
import { admin, BackupsRig, operator } from '../../../lib/manager/backups-rig.ts';

/** With `options`, the service `db` mounts `data`. */
async function setUp(options) {
  const rig = new BackupsRig();
  if (options) await rig.deploy({}, options);
  const load = async (query = {}, as = admin) => {
    const result = await rig.api.volumeArchives.importVolume(as, { name: 'data', ...query }, []);
    await rig.pass();
    return result;
  };
  return { rig, load };
}
const onN2 = { constraints: ['node.id==n2'] };

test('an import replaces data only with the flag, and stops the tasks only for the swap', async () => {
  const { rig, load } = await setUp(onN2);
  await expect(load()).rejects.toThrow('--overwrite');
  await expect(load({ overwrite: true, node: 'n3' })).rejects.toThrow('leave out --node');
  rig.copy('n2', 'data', { empty: true, record: newCopyRecord(rig.volume().home) });
  await expect(load({}, operator)).rejects.toThrow('needs the admin role');
  await load({ overwrite: true, defaultNode: 'n3' });
  expect(rig.jobs).toMatchObject([
    { step: 'importVolume', nodeId: 'n2', running: ['1@n2'], keepsPrivileges: true },
    { step: 'swap', running: [], onlyEmpty: false },
  ]);
  expect(rig.running('db')).toEqual(['1@n2']);
});

test('a new volume gets a home that suits its service, and only after a whole upload', async () => {
  const { rig, load } = await setUp({ replicas: 0, constraints: ['node.id==n3'] });
  rig.hooks.importVolume = () => Promise.reject(new ShoalError('diskFull', 'the disk is full'));
  await expect(load()).rejects.toThrow('the disk is full');
  expect(rig.volume()).toBeUndefined();
  rig.hooks = {};
  await load({}, operator);
  expect(rig.volume().home.nodeId).toBe('n3');
  expect(rig.jobs.slice(1)).toMatchObject([{ keepsPrivileges: false }, { onlyEmpty: true }]);
});

test('a dry run recognises the same source while its data is there', async () => {
  const { rig, load } = await setUp();
  const { OperationID } = await load({ source: 'a', defaultNode: 'n2' });
  rig.copy('n2', 'data', { empty: false });
  expect(await load({ source: 'a', dryRun: true }, operator)).toMatchObject({ OperationID });
  await expect(load({ source: 'b', dryRun: true })).rejects.toThrow('already has data');
  rig.copy('n2', 'data', undefined);
  expect(await load({ source: 'a', dryRun: true })).toMatchObject({ OperationID: '' });
});

test('a lost home is given up only with the flag', async () => {
  const { rig, load } = await setUp(onN2);
  rig.nodeState('n2', NodeState.nodeDown);
  await expect(load({ node: 'n3' })).rejects.toThrow('--overwrite --node');
  await load({ node: 'n3', overwrite: true });
  expect(rig.takeSteps()).toEqual(['importVolume@n3', 'swap@n3']);
  expect(rig.volume().home.nodeId).toBe('n3');
});

test('an import ends the wait for vanished data, but that of a deploy does not', async () => {
  const { rig, load } = await setUp(onN2);
  const { lineage, generation } = rig.volume().home;
  rig.copy('n2', 'data', { empty: false, record: newCopyRecord({ lineage, generation }) });
  await rig.deploy({}, { ...onN2, replicas: 0 });
  rig.copy('n2', 'data', undefined);
  await rig.deploy({}, onN2);
  expect(rig.running('db')).toEqual([]);
  await expect(load({}, operator)).rejects.toThrow('needs the admin role');
  await expect(load({ stack: 'shop' })).rejects.toMatchObject({ code: 'conflict' });
  await load();
  expect(rig.running('db')).toEqual(['1@n2']);
});

test('a deploy does not fill an empty home while another node has data', async () => {
  const { rig, load } = await setUp();
  rig.hooks.importVolume = () => rig.copy('n2', 'data', { empty: true });
  await load({ stack: 'shop', defaultNode: 'n2' });
  rig.copy('n3', 'data', { empty: false });
  await expect(load({ stack: 'shop', dryRun: true })).rejects.toThrow('already has data on n3');
});

test('an export waits for a task that is stopping', async () => {
  const { rig } = await setUp(onN2);
  const [task] = rig.tasks(rig.serviceNamed('db').id);
  rig.desire(task, TaskState.remove);
  const exporting = rig.api.volumeArchives.exportVolume(admin, { name: 'data' }, admin.signal);
  await rig.clock.advance(5000);
  expect(rig.takeSteps()).toEqual([]);
  rig.report(task, TaskState.shutdown);
  await rig.clock.advance(1000);
  await exporting;
  expect(rig.takeSteps()).toEqual(['exportVolume@n2']);
});

test('an import and an export outlast a lost connection, unless the upload has begun', async () => {
  const { rig, load } = await setUp(onN2);
  const { openStream } = rig.streams;
  const lost = () => Promise.reject(cutOff('the connection was lost'));
  const afterLoss = async (command) => {
    rig.streams.openStream = () => ((rig.streams.openStream = openStream), lost());
    await Promise.all([command(), rig.clock.advance(2000)]);
    await rig.pass();
  };
  const { volumeArchives } = rig.api;
  await afterLoss(() => volumeArchives.importVolume(admin, { name: 'data', overwrite: true }, []));
  await afterLoss(() => volumeArchives.exportVolume(admin, { name: 'data' }, admin.signal));
  expect(rig.takeSteps()).toEqual(['importVolume@n2', 'swap@n2', 'exportVolume@n2']);
  rig.hooks.importVolume = lost;
  await expect(load({ overwrite: true })).rejects.toThrow('the connection was lost');
  expect(rig.takeSteps()).toEqual(['importVolume@n2']);
});
