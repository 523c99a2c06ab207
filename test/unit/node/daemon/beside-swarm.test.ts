import { expect, test } from 'vitest';

import { flagsBeside } from '../../../../node/daemon/beside-swarm.ts';

const worker = {
  NodeID: 'a',
  ControlAvailable: false,
  ManagerPort: 0,
  DataPathPort: 0,
  DefaultAddrPool: [],
};
const manager = {
  ...worker,
  ControlAvailable: true,
  ManagerPort: 2377,
  DataPathPort: 4789,
  DefaultAddrPool: ['10.0.0.0/8'],
};
const listen = { host: '0.0.0.0', port: 2377 };
const cluster = { dataPathPort: 4789, addressPools: ['10.0.0.0/8'] };
const apart = { listen: { ...listen, port: 2477 }, cluster: { ...cluster, dataPathPort: 4889 } };

test.each([
  [
    '--listen-addr 0.0.0.0:2477 --data-path-port 4889',
    manager,
    ['10.0.1.0/24'],
    { listen, cluster },
  ],
  ['--data-path-port 4889', worker, [], { listen, cluster }],
  ['--listen-addr 0.0.0.0:2477', manager, [], { listen }],
  ['', worker, [], { listen }],
  ['', manager, ['10.0.1.0/24'], apart],
  ['--default-addr-pool 10.220.0.0/16', manager, ['10.219.3.0/24'], apart],
  [
    '--default-addr-pool 10.224.0.0/16',
    { ...manager, DefaultAddrPool: ['10.208.0.0/12'] },
    [],
    apart,
  ],
])('a node beside a swarm needs "%s" (%#)', (flags, swarm, subnets, wanted) => {
  expect(flagsBeside(swarm, subnets, wanted).join(' ')).toBe(flags);
});
