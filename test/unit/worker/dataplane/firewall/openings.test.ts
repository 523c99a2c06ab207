import { describe, expect, it } from 'vitest';

import { newBalancing, newEndpointSet } from '../../../../../proto/gen/dispatcher.ts';
import { newPortFailure, newProxyHttp, newProxyRoute } from '../../../../../proto/gen/node.ts';
import { newPortConfig, PortProtocol, PublishMode } from '../../../../../proto/gen/specs.ts';
import { firewalldCalls, readZones } from '../../../../../worker/dataplane/firewall/firewalld.ts';
import { openPorts, type Openings } from '../../../../../worker/dataplane/firewall/openings.ts';
import { ufwCalls } from '../../../../../worker/dataplane/firewall/ufw.ts';

const openings: Openings = {
  dataPathPort: 4789,
  ports: [
    { port: 80, protocol: 'tcp', address: '' },
    { port: 53, protocol: 'udp', address: '2001:db8::1' },
  ],
};

it('opens only the ports that the proxy has bound and serves alone', () => {
  const port = (publishedPort: number, addresses: string[] = []) =>
    newPortConfig({
      publishedPort,
      addresses,
      targetPort: 80,
      protocol: PortProtocol.tcp,
      publishMode: PublishMode.ingress,
    });
  const sets = [
    newEndpointSet({
      ports: [port(1)],
      addressedPorts: [port(2, ['127.0.0.1', '::1', '10.0.0.1'])],
    }),
    newEndpointSet({ ports: [port(3), port(4)], balancing: newBalancing({ proxy: true }) }),
  ];
  const http = newProxyHttp({
    httpPort: 80,
    httpsPort: 443,
    routes: [newProxyRoute({ tls: true })],
  });
  const failures = [
    newPortFailure({ port: 4, protocol: 'tcp' }),
    newPortFailure({ port: 80, protocol: 'http' }),
  ];
  expect(openPorts(sets, http, failures).map((one) => `${one.address}:${one.port}`)).toEqual([
    ':443',
    '10.0.0.1:2',
    ':3',
  ]);
});

describe('ufw', () => {
  const input = (name: string) => [
    ...['before-logging', 'before', 'after'].map((one) => `-A INPUT -j ${name}-${one}-input`),
    `-A ${name}-before-input -j ${name}-user-input`,
  ];
  const calls = (lines: string[], wanted: Openings | undefined) =>
    ufwCalls(lines.join('\n'), wanted).map((args) => args.join(' '));
  const http = '-A SHOAL-INPUT -p tcp -m tcp --dport 80 -j ACCEPT';
  const written = [
    '-N SHOAL-INPUT',
    '-A SHOAL-INPUT -i shb-+ -p udp -m udp --dport 4753 -m conntrack --ctstate DNAT -j ACCEPT',
    '-A SHOAL-INPUT -i shb-+ -p tcp -m tcp --dport 4753 -m conntrack --ctstate DNAT -j ACCEPT',
    '-A SHOAL-INPUT -i shvx -p udp -m udp --dport 4753 -j ACCEPT',
    '-A SHOAL-INPUT -i shvx+ -p udp -m udp --dport 4754 -j ACCEPT',
    '-A SHOAL-INPUT -i shwg-+ -p udp -m udp --dport 4789 -j ACCEPT',
    '-A SHOAL-INPUT -i shwg-+ -p tcp -m tcp --dport 256:383 -j ACCEPT',
    http,
  ];
  const jump = '-A INPUT -j SHOAL-INPUT';
  const done = [...written, ...input('ufw').toSpliced(2, 0, jump)];

  it("gets a chain between the operator's rules and the default policy", () => {
    expect(calls(input('ufw'), openings)).toEqual([...written, '-I INPUT 3 -j SHOAL-INPUT']);
    expect(calls(done, openings)).toEqual([]);
    expect(calls(input('ufw').slice(0, -1), openings)).toEqual([]);
    expect(calls([...written, jump, ...input('ufw')], openings)).toEqual([
      '-D INPUT -j SHOAL-INPUT',
      '-I INPUT 3 -j SHOAL-INPUT',
    ]);
  });

  it('gets only the ports for IPv6', () => {
    expect(calls(input('ufw6'), openings).slice(1, -1)).toEqual([
      http,
      '-A SHOAL-INPUT -d 2001:db8::1/128 -p udp -m udp --dport 53 -j ACCEPT',
    ]);
  });

  it.each([
    ['-s 192.0.2.1/32 -p tcp -m tcp --dport 80', true],
    ['-p tcp -m multiport --dports 22,70:90', true],
    ['-p udp -m udp --dport 80', false],
    ['-p tcp -m tcp --dport 8080', false],
  ])('with the rule "%s" decides on port 80 itself: %s', (rule, decides) => {
    const ipv4 = [...done, `-A ufw-user-input ${rule} -j ACCEPT`];
    expect(calls(ipv4, openings)).toEqual(decides ? [http.replace('-A', '-D')] : []);
    const ipv6 = ufwCalls(input('ufw6').join('\n'), openings, ipv4.join('\n'));
    expect(ipv6.flat().includes('80')).toBe(!decides);
  });

  it.each([
    ['-s 10.9.0.0/24 -p tcp -m tcp --dport 80 -j ACCEPT', true],
    ['-i eth0 -p tcp -m multiport --dports 80,443 -j ACCEPT', true],
    ['-s 10.9.0.0/24 -j ACCEPT', true],
    ['-s 10.9.0.0/24 -p tcp -m tcp --dport 2377 -j ACCEPT', false],
    ['-s 10.9.0.0/24 -p udp -j ACCEPT', false],
    ['-s 10.9.0.0/24 -p tcp -m tcp --dport 80 -j DROP', false],
  ])('with the rule "%s" admits the redirected connections of containers: %s', (rule, admits) => {
    const office = '-s 192.0.2.1/32 -p tcp -m tcp --dport 80 -j ACCEPT';
    const lines = [...done, ...[office, rule].map((one) => `-A ufw-user-input ${one}`)];
    const added = calls(lines, { ...openings, ownAddresses: ['10.9.0.1'] }).slice(0, -1);
    expect(added).toEqual(
      (admits ? ['shb-+', 'shoal+', 'docker0+'] : []).map(
        (device) =>
          `-A SHOAL-INPUT -i ${device} -p tcp -m tcp --dport 80 -m conntrack --ctstate DNAT -j ACCEPT`,
      ),
    );
  });

  it('loses the chain on leave, and another firewall never gets it', () => {
    expect(calls(done, undefined)).toEqual([
      '-D INPUT -j SHOAL-INPUT',
      '-F SHOAL-INPUT',
      '-X SHOAL-INPUT',
    ]);
    expect(calls(['-P INPUT DROP', '-A INPUT -i lo -j ACCEPT'], openings)).toEqual([]);
  });
});

describe('firewalld', () => {
  const zone = (name: string, fields: Record<string, string> = {}, rules: string[] = []) => {
    const all = { target: 'default', interfaces: '', sources: '', services: 'ssh', ports: '' };
    const lines = Object.entries({ ...all, ...fields }).map(([key, text]) => `  ${key}: ${text}`);
    return [name, ...lines, '  rich rules: ', ...rules.map((rule) => `\t${rule}`), ''].join('\n');
  };
  const calls = (wanted: Openings | undefined, ...blocks: string[]) => {
    const zones = readZones(blocks.join('\n'), 'public');
    return firewalldCalls(zones, zones, wanted);
  };
  const http = 'rule priority="32753" port port="80" protocol="tcp" accept';
  const dns =
    'rule priority="32753" family="ipv6" destination address="2001:db8::1" port port="53" protocol="udp" accept';
  const devices = ['shvx+', 'shb-+', 'shwg-+'];
  const trusted = zone('trusted (active)', { target: 'ACCEPT', interfaces: devices.join(' ') });

  it('gets the devices, and the ports in each zone that filters clients', () => {
    const additions = [http, dns].map((rule) => `--add-rich-rule=${rule}`);
    expect(
      calls(
        openings,
        zone('drop (active)', { target: 'DROP', sources: '192.0.2.0/24' }),
        zone('home'),
        zone('public (default)'),
        zone('trusted', { target: 'ACCEPT' }),
        zone('work (active)', { interfaces: 'eth1' }),
      ),
    ).toEqual([
      ['--zone=trusted', ...devices.map((one) => `--add-interface=${one}`)],
      ['--zone=public', ...additions],
      ['--zone=work', ...additions],
    ]);
    expect(calls(openings, zone('public', {}, [http, dns]), trusted)).toEqual([]);
  });

  it.each([
    [{ services: 'http ssh' }, []],
    [{ ports: '70-90/tcp' }, []],
    [{}, ['rule family="ipv4" source address="192.0.2.1" port port="80" protocol="tcp" accept']],
    [{}, ['rule family="ipv4" source address="192.0.2.1" service name="http" accept']],
  ])('decides on port 80 itself when another zone has %j %j', (fields, rules) => {
    const work = zone('work', { sources: '10.0.0.0/8', ...fields }, [dns, ...rules]);
    expect(calls(openings, zone('public', {}, [http, dns]), trusted, work)).toEqual([
      ['--zone=public', `--remove-rich-rule=${http}`],
    ]);
  });

  it("loses Shoal's entries on leave, and no others", () => {
    const own = 'rule port port="80" protocol="tcp" accept';
    expect(calls(undefined, zone('public', {}, [own, http]), trusted)).toEqual([
      ['--zone=trusted', ...devices.map((one) => `--remove-interface=${one}`)],
      ['--zone=public', `--remove-rich-rule=${http}`],
    ]);
  });
});
