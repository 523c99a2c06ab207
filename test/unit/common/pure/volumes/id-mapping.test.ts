import { expect, test } from 'vitest';

import {
  containerIdOf,
  hostIdOf,
  remappedRoot,
} from '../../../../../common/pure/volumes/id-mapping.ts';

test('only an engine with userns-remap has a remapped root', () => {
  const directory = '/var/lib/docker/231072.296608';
  expect(remappedRoot(directory, ['name=userns'])).toEqual({ uid: 231_072, gid: 296_608 });
  expect(remappedRoot('/srv/docker/20.10', ['name=seccomp'])).toBeUndefined();
});

test("an id is mapped through all ranges of the engine's user", () => {
  const file = 'bob:100000:65536\r\nann:1000:1\r\n#ann:5:5\r\nann:200000:10\r\n';
  expect([0, 1, 10, 11].map((id) => hostIdOf(id, 1000, file))).toEqual([
    1000,
    200_000,
    200_009,
    undefined,
  ]);
  expect([1000, 200_009, 200_010, 0].map((id) => containerIdOf(id, 1000, file))).toEqual([
    0,
    10,
    undefined,
    undefined,
  ]);
  expect(hostIdOf(7, 300_000, '')).toBe(300_007);
});
