// Single layers out of a real engine, and into it.
import { expect, test } from 'vitest';

import { listenForPushes } from '../../../../common/platform/engine/push-listener.ts';
import { hasContainerdStore, startDockerd } from '../../lib/dockerd.ts';
import { moveTopLayer } from './layer-moves.ts';

test.each(hasContainerdStore ? ['classic', 'containerd'] : ['classic'])(
  'the %s image store exports and loads one layer, and saves only if it cannot reach the process',
  async (store) => {
    await using dockerd = await startDockerd({ prefersContainerd: store === 'containerd' });
    const script = `const { moveTopLayer } = await import('${import.meta.dirname}/layer-moves.ts');
      console.log(JSON.stringify(await moveTopLayer('${dockerd.socketPath}')))`;
    const inside = JSON.parse(
      (await dockerd.exec(process.execPath, ['-e', script], 90_000)).stdout,
    );
    const moved = { stored: 1, isWhole: true, tags: ['app:2'] };
    expect(inside).toEqual({ ...moved, held: 1, saves: 0, hasExportedBase: false });
    expect(await moveTopLayer(dockerd.socketPath)).toMatchObject({ ...moved, saves: 1 });
  },
);

test('the listener needs its password, and ends with its transfer', async () => {
  const listener = await listenForPushes();
  const { serveraddress, password } = listener.login;
  const ask = (secret) =>
    fetch(`http://${serveraddress}/v2/`, { headers: { authorization: `Basic ${btoa(secret)}` } });
  expect([(await ask('shoal:guess')).status, listener.isReached]).toEqual([401, false]);
  expect((await ask(`shoal:${password}`)).status).toBe(200);
  listener[Symbol.dispose]();
  await expect(ask(`shoal:${password}`)).rejects.toThrow('fetch failed');
});
