import { expect, test } from 'vitest';

import { EngineVolumeClient } from '../../../../common/platform/engine/volume-client.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { EngineVolumeHost } from '../../../../worker/volumes/platform/engine-volume-host.ts';

const local = [
  { Name: 'plain', Driver: 'local' },
  { Name: 'nfs', Driver: 'local', Options: { device: ':/export' } },
];

/** A host whose engine gets the volumes of its plugins from `ofPlugins`. */
function hostWith(ofPlugins) {
  const request = async ({ path }) => {
    const Volumes = path.includes('filters') ? local : [...local, ...ofPlugins()];
    return { statusCode: 200, text: JSON.stringify({ Volumes }) };
  };
  return new EngineVolumeHost({ volumes: new EngineVolumeClient({ request }) });
}

test("reports a plugin's volumes as having no home, unless the plugin does not respond", async () => {
  const { signal } = new AbortController();
  const working = hostWith(() => [{ Name: 'ebs', Driver: 'cloud' }]);
  expect(await working.deviceVolumes(signal)).toMatchObject([{ name: 'nfs' }, { name: 'ebs' }]);
  const hanging = hostWith(() => {
    throw new ShoalError('timeout', 'no response');
  });
  expect(await hanging.deviceVolumes(signal)).toMatchObject([{ name: 'nfs' }]);
});

test.each([
  ['local', { type: 'none', o: 'bind', device: '/srv' }, true],
  ['local', { type: 'nfs', o: 'ro,rbind', device: '/srv' }, true],
  ['local', { type: 'ext4', device: '/dev/vdb' }, true],
  ['local', { type: 'overlay', o: 'lowerdir=/a:/b', device: 'overlay' }, true],
  ['persist', { mountpoint: '/srv' }, true],
  ['local', { type: 'nfs', o: 'addr=filer', device: ':/export' }, false],
  ['local', { type: 'cifs', device: '//filer/share' }, false],
  ['local', { type: 'tmpfs', device: 'tmpfs' }, false],
  ['cloud', { size: '10' }, false],
])('a %s volume with %j maps a host path: %s', async (Driver, Options, mapsHostPath) => {
  const host = hostWith(() => [{ Name: 'v', Driver, Options }]);
  const volumes = await host.deviceVolumes(new AbortController().signal);
  expect(volumes).toContainEqual(expect.objectContaining({ name: 'v', mapsHostPath }));
});
