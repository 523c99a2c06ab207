/** `shoal node df`, on one node whose engine has a disk of 400 MiB. */
import { expect, test } from 'vitest';

import { testImage } from '../integration/lib/test-image.ts';
import { outputOf } from './lib/clients.ts';

export function diskUseSteps(get): void {
  const shoal = async (words) => outputOf(await get().node.shoal(...words.split(' ')));
  const sh = (script) => {
    const { engine } = get();
    const start = `export DOCKER_HOST=unix://${engine.socketPath}; root=$(docker info -f {{.DockerRootDir}})`;
    return engine.exec('sh', ['-ec', `${start}; ${script}`]);
  };
  const mebibytes = async () => {
    const { Users } = JSON.parse(await shoal('node df --json self')).Disks[0];
    return Object.fromEntries(
      Users.map(({ Kind, Name, Bytes }) => [Name ?? Kind, Math.floor(Bytes / 2 ** 20)]),
    );
  };
  const status = async () => (await get().node.shoal('status')).stdout;
  const slowly = { timeout: 90_000, interval: 1000 };

  test('node df tells the layers of the engine apart', { timeout: 120_000 }, async () => {
    await sh('rm -f $root/filler; docker builder prune --all --force');
    const before = await mebibytes();
    await sh(`cd $(mktemp -d); head -c 20M /dev/urandom > big; echo > small
      printf 'FROM scratch AS a\\nCOPY . /\\nFROM scratch\\nCOPY --from=a /small /' > Dockerfile
      tar c . | curl -fsS -m 60 --unix-socket ${get().engine.socketPath} -H "Content-Type: application/x-tar" --data-binary @- "http://localhost/build?version=2&t=own"
      docker cp big $(docker create --name writer ${testImage}):/big; rm -r $PWD`);
    const after = await mebibytes();
    expect(after.containers).toBe(20);
    expect(after['build-cache']).toBeGreaterThanOrEqual(20);
    expect(Math.abs(after.images - before.images)).toBeLessThan(3);
    await sh('docker rm writer; docker image rm own; docker builder prune --all --force');
    expect(await mebibytes()).toMatchObject({ containers: 0, 'build-cache': 0 });
  });

  test('status names the volume that fills the disk', { timeout: 240_000 }, async () => {
    await shoal('node update --label-add shoal.disk.threshold=85 self');
    await sh(`docker volume create shop_data; docker volume create shop_uploads
      cat /dev/zero > $root/volumes/shop_data/_data/table || true`);
    await expect
      .poll(status, slowly)
      .toMatch(/nearly full.*volume shop_data uses \d+MiB.*"shoal node df /s);
    expect((await mebibytes()).shop_data).toBeGreaterThan(200);
    await sh(`cd $root/volumes; truncate -s 30M shop_data/_data/table; cd shop_uploads/_data
      seq $(($(stat -f -c %d .) - 200)) | xargs touch`);
    await expect.poll(status, slowly).toMatch(/volume shop_uploads uses \d+ inodes/);
    expect((await get().node.shoal('doctor')).stdout).toContain('of the inodes are free');
    await shoal(`volume rm --yes shop_uploads --node ${get().engine.hostname}`);
    await expect.poll(status, slowly).not.toContain('shop_');
    await sh('docker volume rm shop_data');
  });
}
