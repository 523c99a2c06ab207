// Docker client 29 parses name servers as IP addresses, so one invalid entry would break every
// service and task list.
import { expect, test } from 'vitest';
import { readContainerSpec } from '../../../../../node/httpapi/shapes/container-spec-reader.ts';
import { writeContainerSpec } from '../../../../../node/httpapi/shapes/container-spec-writer.ts';
import { newContainerSpec, newDnsConfig } from '../../../../../proto/gen/specs.ts';
import { JsonFields } from '../../../../../common/pure/text/json-fields.ts';

const good = ['192.0.2.53', '2001:db8::53', 'fe80::1%eth0'];
const bad = [
  'dns.example.test',
  '192.0.2.53:53',
  '192.0.2.053',
  '192.0.2.53%eth0',
  ' 192.0.2.53',
  '',
];

test.each(bad)('a new spec with the name server %j is refused', (server) => {
  const fields = new JsonFields({ DNSConfig: { Nameservers: [...good, server] } });
  expect(() => readContainerSpec(fields)).toThrow(`name server "${server}" is not an IP address`);
});

test('a stored spec is shown with its addresses only', () => {
  const dns = newDnsConfig({ nameservers: [...bad, ...good] });
  expect(writeContainerSpec(newContainerSpec({ dns }))).toMatchObject({
    DNSConfig: { Nameservers: good },
  });
});
