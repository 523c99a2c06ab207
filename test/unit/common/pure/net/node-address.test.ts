// Shows which addresses a node may advertise: only a single host's IP address with a port.
import { expect, test } from 'vitest';
import { isNodePlace } from '../../../../../common/pure/net/node-address.ts';

test.each(['10.0.0.5:2378', '127.0.0.1:1', '[2001:db8::5]:65535', '[::1]:2378'])(
  '%s is a place of a node',
  (place) => {
    expect(isNodePlace(place)).toBe(true);
  },
);

test.each([
  '',
  '10.0.0.5',
  '10.0.0.5:',
  '10.0.0.5:0',
  '10.0.0.5:65536',
  '10.0.0.5:2378,10.0.0.6:2378',
  '10.0.0.5:2378/x',
  '0.0.0.0:2378',
  '224.0.0.1:2378',
  '[::]:2378',
  '2001:db8::5:2378',
  'manager.example:2378',
  'unix:/var/run/docker.sock',
  'dns:///10.0.0.5:2378',
  '//10.0.0.5:2378',
])('%j is none', (place) => {
  expect(isNodePlace(place)).toBe(false);
});
