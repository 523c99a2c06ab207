// Shows that connections are limited per source address, so that one client cannot use up the whole
// quota.
import { expect, test } from 'vitest';
import { ConnectionQuota } from '../../../../../common/platform/grpc/connection-quota.ts';

test('one address has a part of the room, and leaving makes room once', () => {
  const quota = new ConnectionQuota({ total: 3, perAddress: 2 });
  const leave = quota.enter('10.0.0.1');
  expect(leave).toBeInstanceOf(Function);
  expect(quota.enter('10.0.0.1')).toBeInstanceOf(Function);
  expect(quota.enter('10.0.0.1')).toBe('address');
  expect(quota.enter('10.0.0.2')).toBeInstanceOf(Function);
  expect(quota.enter('10.0.0.3')).toBe('total');
  for (let time = 0; time < 2; time += 1) if (typeof leave === 'function') leave();
  expect(quota.enter('10.0.0.3')).toBeInstanceOf(Function);
  expect(quota.enter('10.0.0.3')).toBe('total');
});

test('whoever has a network of IPv6 is one address; IPv4 within IPv6 is many', () => {
  const quota = new ConnectionQuota({ total: 10, perAddress: 1 });
  expect(quota.enter('2001:db8::1')).toBeInstanceOf(Function);
  expect(quota.enter('2001:db8::ffff:0:0:2')).toBe('address');
  expect(quota.enter('2001:db8:0:1::1')).toBeInstanceOf(Function);
  for (const address of ['::ffff:10.0.0.1', '::ffff:10.0.0.2', '::1', ''])
    expect(quota.enter(address)).toBeInstanceOf(Function);
});
