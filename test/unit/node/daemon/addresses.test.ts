// Shows which subnets the cluster's networks may have on a machine.
import type { NetworkInterfaceInfo } from 'node:os';
import { expect, test } from 'vitest';

import { limits } from '../../../../common/pure/limits.ts';
import {
  chooseIngressSubnet,
  interfaceWithin,
  type Interfaces,
} from '../../../../node/daemon/addresses.ts';

function at(address: string, prefix: number): readonly NetworkInterfaceInfo[] {
  return [
    {
      address,
      netmask: '',
      family: 'IPv4',
      mac: '02:00:00:00:00:01',
      internal: false,
      cidr: `${address}/${String(prefix)}`,
    },
  ];
}

const interfaces: Interfaces = {
  eth0: at('10.0.0.7', 16),
  shoal0123456789: at('10.1.0.1', 24),
};

test('a swarm begins with a subnet that its first machine is not on', () => {
  expect(chooseIngressSubnet(['10.0.0.0/12'], 24, [{ subnet: '10.0.0.0/16' }])).toBe('10.1.0.0/24');
  expect(chooseIngressSubnet([], 24, [{ subnet: '10.0.0.0/8' }])).toBe('10.219.0.0/24');
  expect(chooseIngressSubnet([], 24, [{ subnet: '10.219.0.0/16' }])).toBe('10.220.0.0/24');
  expect(chooseIngressSubnet([], 24, [{ subnet: '10.128.0.0/9' }])).toBe('10.0.0.0/24');
});

test('a swarm begins with pools only, and not with any number of them', () => {
  const choose = (pools: readonly string[]): string => chooseIngressSubnet(pools, 24, []);
  expect(() => choose(['10.0.0.0/8', 'x'])).toThrow('invalid CIDR format');
  const many = Array.from({ length: limits.addressPools + 1 }, () => '10.0.0.0/8');
  expect(() => choose(many)).toThrow('more than 256 default address pools');
  expect(choose(many.slice(1))).toBe('10.219.0.0/24');
});

test('a subnet that another machine is on is known there by its interface, but for the bridge of the swarm itself', () => {
  expect(interfaceWithin('10.0.3.0/24', interfaces)).toBe('eth0');
  expect(interfaceWithin('10.1.0.0/24', interfaces)).toBeUndefined();
  expect(interfaceWithin('10.2.0.0/24', interfaces)).toBeUndefined();
});
