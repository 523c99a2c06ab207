/** Shows which `shoal.container.*` labels the flags of `service create` and `service update` set. */
import { expect, test } from 'vitest';

import { editServiceSpec } from '../../../../../cli/commands/service/spec/service-edit.ts';
import { buildServiceSpec } from '../../../../../cli/commands/service/spec/service-spec.ts';

const variable = () => undefined;

test('create sets container labels', () => {
  const flags = {
    privileged: true,
    device: ['/dev/a', '/dev/b:r'],
    gpus: 'all',
    shmSize: '1g',
    pid: 'host',
  };
  const spec = buildServiceSpec({ flags, image: 'nginx', args: [], variable });
  expect(spec).toHaveProperty('TaskTemplate.ContainerSpec.Labels', {
    'shoal.container.privileged': 'true',
    'shoal.container.devices': '/dev/a,/dev/b:r',
    'shoal.container.gpus': 'all',
    'shoal.container.shm-size': '1g',
    'shoal.container.pid': 'host',
  });
});

test('update edits the devices of a service label, and keeps other labels', () => {
  const spec = {
    Labels: { 'shoal.container.devices': '/dev/a:r,/dev/b,/dev/c' },
    TaskTemplate: { ContainerSpec: { Labels: { x: 'y' } } },
  };
  const flags = { privileged: false, deviceRm: ['/dev/a'], deviceAdd: ['/dev/b:rw'] };
  expect(editServiceSpec(spec, { flags, variable })).toHaveProperty(
    'TaskTemplate.ContainerSpec.Labels',
    {
      x: 'y',
      'shoal.container.privileged': 'false',
      'shoal.container.devices': '/dev/c,/dev/b:rw',
    },
  );
});
