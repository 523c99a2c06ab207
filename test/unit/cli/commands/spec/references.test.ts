/** Shows the syntax of `--secret`, `--config` and `--network`, and the flags of `network create`. */
import { expect, test } from 'vitest';

import { parseFileReference } from '../../../../../cli/commands/service/spec/file-reference.ts';
import { parseNetworkReference } from '../../../../../cli/commands/service/spec/network-reference.ts';
import { buildNetworkSpec } from '../../../../../cli/commands/service/spec/network-spec.ts';

test.each([
  ['db', { Name: 'db', UID: '0', GID: '0', Mode: 0o444 }],
  ['src=db,mode=0', { Name: 'db', UID: '0', GID: '0', Mode: 0 }],
  [
    'Source=db,"target=/a,b",uid=7,gid=8,mode=0400',
    { Name: '/a,b', UID: '7', GID: '8', Mode: 256 },
  ],
])('--secret %s', (text, file) => {
  expect(parseFileReference('--secret', text)).toEqual({ source: 'db', file });
});

test.each([
  ['', 'has an empty source'],
  ['target=x', 'has no source'],
  ['source=a,src=b', 'gives the source twice'],
  ['db=hunter2', /^--secret has an unknown field "db"; give a name, or [^"]*$/],
  ['source=db,uid=www', 'uid "www" is not a number'],
  ['source=db,mode=400', 'mode "400" is not an octal number with a leading 0'],
  ['source=db,mode=0800', 'mode "0800" is not an octal number'],
])('--secret "%s" is refused', (text, message) => {
  expect(() => parseFileReference('--secret', text)).toThrow(message);
});

test.each([
  ['back', { Target: 'back' }],
  [
    'name=back,alias=db,alias=sql,driver-opt=a=b',
    { Target: 'back', Aliases: ['db', 'sql'], DriverOpts: { a: 'b' } },
  ],
])('--network %s', (text, reference) => {
  expect(parseNetworkReference('--network', text)).toEqual(reference);
});

test.each([
  ['', 'has an empty name'],
  ['alias=db', 'needs exactly one name=NAME'],
  ['name=a,name=b', 'needs exactly one name=NAME'],
  ['front,back', 'has an unknown field "front"'],
])('--network "%s" is refused', (text, message) => {
  expect(() => parseNetworkReference('--network', text)).toThrow(message);
});

test('each gateway goes to the subnet that contains it', () => {
  const flags = {
    driver: 'overlay',
    subnet: ['10.1.0.0/24', '10.2.0.0/24'],
    gateway: ['10.2.0.9'],
  };
  expect(buildNetworkSpec('back', flags)['IPAM']).toEqual({
    Driver: 'default',
    Config: [{ Subnet: '10.1.0.0/24' }, { Subnet: '10.2.0.0/24', Gateway: '10.2.0.9' }],
  });
});

test.each([
  [['10.1.0.0'], [], '--subnet "10.1.0.0" is not an IPv4 subnet'],
  [['10.1.0.0/24'], ['router'], '--gateway "router" is not an IPv4 address'],
  [['10.1.0.0/24'], ['10.1.0.1', '10.1.0.2'], 'has more than one --gateway'],
  [[], ['10.1.0.1'], '--gateway "10.1.0.1" is not inside any --subnet'],
])('subnets %j with gateways %j are refused', (subnet, gateway, message) => {
  expect(() => buildNetworkSpec('back', { driver: 'overlay', subnet, gateway })).toThrow(message);
});
