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
  expect(await working.deviceVolumes(signal)).toEqual(['nfs', 'ebs']);
  const hanging = hostWith(() => {
    throw new ShoalError('timeout', 'no response');
  });
  expect(await hanging.deviceVolumes(signal)).toEqual(['nfs']);
});
