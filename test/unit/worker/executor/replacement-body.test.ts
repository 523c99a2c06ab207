import { expect, test } from 'vitest';

import { replacementBody } from '../../../../worker/executor/docker/replacement-body.ts';

const volume = (Target: string, Source?: string) => ({
  Type: 'volume',
  Target,
  ...(Source && { Source }),
});
const Mounts = [volume('/named', 'data'), volume('/anonymous', 'a1'), volume('/of-image', 'a2')];
const old = { Image: 'db:1', ImageId: 'sha256:1', Hostname: 'first', Mounts };
const bodyOf = (HostConfig: object, Id = old.ImageId) =>
  replacementBody({ Image: 'db:1', HostConfig }, old, { inspectImage: async () => ({ Id }) });

test('a replacement has the volumes and the host name of the old container', async () => {
  const body = await bodyOf({ Mounts: [Mounts[0], volume('/anonymous')] });
  expect(body).toEqual({ Image: 'db:1', Hostname: 'first', HostConfig: { Mounts } });
  expect(await bodyOf({ NetworkMode: 'container:web' })).not.toHaveProperty('Hostname');
});

test('a replacement keeps its image when the tag has moved', async () => {
  expect(await bodyOf({}, 'sha256:2')).toMatchObject({ Image: 'sha256:1' });
});
