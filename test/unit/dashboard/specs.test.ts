import { expect, test } from 'vitest';

import { pathVolumeName } from '../../../cli/compose/translate/names.ts';
import { mountsOf, publicValue } from '../../../dashboard/model/specs.ts';

test.each(['Env.Image', 'Args', 'Healthcheck.Test', 'Labels.shoal.backup.command', 'ImageKey'])(
  'the value of %s is hidden',
  (Field) => {
    expect(publicValue({ Field }, 'hunter1')).toBeUndefined();
  },
);

test("a changed mount is shown without its driver's options", () => {
  const VolumeOptions = { DriverConfig: { Options: { o: 'password=hunter1' } } };
  const json = JSON.stringify({ Type: 'volume', Source: 'nas', Target: '/nas', VolumeOptions });
  expect(publicValue({ Field: 'Mounts' }, `${json}\n${json}`)).toBe('nas at /nas\nnas at /nas');
});

test("mounts are named by the project's paths", () => {
  const Source = pathVolumeName('shop', './data');
  const Mounts = [
    { Type: 'volume', Source, Target: '/db', VolumeOptions: { Subpath: 'db' } },
    { Type: 'tmpfs', Target: '/tmp' },
  ];
  const shown = (files, paths = ['./conf', './data']) =>
    mountsOf(
      {
        Labels: { 'com.docker.stack.namespace': 'shop' },
        TaskTemplate: { ContainerSpec: { Mounts, Labels: { 'shoal.files': files } } },
      },
      paths,
    );
  expect(shown('', ['../data', './data'])).toContain(`${Source}/db at /db`);
  expect(shown('malformed')).toEqual(['./data/db at /db', 'tmpfs at /tmp']);
  expect(shown(`ro:${'a'.repeat(64)}:/etc/app`)).toContain('project files at /etc/app (read-only)');
});
