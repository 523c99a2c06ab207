import { expect, test } from 'vitest';

import { portAddresses } from '../../../dashboard/model/ports.ts';

const summary = {
  Services: [{ ID: 'web' }],
  Nodes: [
    { Address: '10.0.0.1', Tasks: [] },
    { Address: '10.0.0.2', Tasks: [[0, 1, 0]] },
  ],
};

test.each([
  [{}, 'http://shoal.test:8080/'],
  [{ TargetPort: 443 }, 'https://shoal.test:8080/'],
  [{ PublishMode: 'host' }, 'http://10.0.0.2:8080/'],
  [{ Addresses: ['fd00::1'] }, 'http://[fd00::1]:8080/'],
  [{ Addresses: ['127.0.0.1'] }, undefined],
  [{ Protocol: 'udp' }, undefined],
  [{ PublishedPort: undefined }, undefined],
])('a port with %j links to %s', (fields, link) => {
  const port = { Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080, ...fields };
  expect(portAddresses(port, 'web', summary, 'shoal.test').map(({ url }) => url)).toEqual([link]);
});
