import { describe, expect, it } from 'vitest';
import { parseRoutes, tlsLabelValue } from '../../../../../manager/specs/routes/route-labels.ts';
import { newHttpRoute, RouteTls } from '../../../../../proto/gen/specs.ts';

function parse(labels: Record<string, string>) {
  const entries = Object.entries({ host: 'shop.test', ...labels });
  return parseRoutes(new Map(entries.map(([name, value]) => [`shoal.http.${name}`, value])))[0];
}

describe('the shoal.http.* labels', () => {
  it('need only a host', () => {
    expect(parse({})).toEqual(newHttpRoute({ hosts: ['shop.test'], path: '/', port: 80 }));
    expect(parseRoutes(new Map([['shoal.http.port', '80']]))).toEqual([]);
  });

  it('ignore case, spaces, a carriage return, a trailing dot and a trailing slash', () => {
    const route = parse({
      host: '\uFEFF Shop.Test., *.shop.test\nshop.test,\r',
      path: ' /Api/v1/\r',
      'strip-path': 'True\r',
      port: ' 8080\r',
      protocol: 'H2C',
      sticky: 'cookie ',
      tls: 'Secret:Shop.pem\r',
    });
    expect(route).toEqual(
      newHttpRoute({
        hosts: ['shop.test', '*.shop.test'],
        path: '/Api/v1',
        stripPath: true,
        port: 8080,
        h2c: true,
        sticky: true,
        tls: RouteTls.secret,
        tlsSecret: 'Shop.pem',
      }),
    );
  });

  it.each(['off', 'auto', 'internal', 'secret:shop'])('keep the TLS mode %s', (tls) => {
    expect(tlsLabelValue(parse({ tls }) ?? newHttpRoute())).toBe(tls);
  });

  const manyHosts = Array.from({ length: 101 }, (_, index) => `h${index}.test`).join(',');
  const bad = {
    host: [
      ['', ' , ', 'https://shop.test', 'shop.test:80', 'shop.test/api', 'a..test', '-a.test'],
      ['**', '*.', 'a.*.test', '*a.test', '*.*.test', '10.0.0.1', '[::1]', 'a_b.test', 'a\0.test'],
      ['bücher.test', '\u212Aey.test', `${'a'.repeat(64)}.test`, `${'a.'.repeat(126)}test`],
      [manyHosts],
    ].flat(),
    path: [
      ['api', '//', '/a//b', '/a/../b', '/.', '/a%2fb', '/a?b', '/a#b', '/a;b', '/a b', '/a\\b'],
      ['/api/*', '/a,/b', '/a\r\nb', `/${'a'.repeat(256)}`],
    ].flat(),
    'strip-path': ['', '/api'],
    port: ['', '0', '65536', '80/tcp', '0x50', '-1'],
    protocol: ['https'],
    sticky: ['true'],
    tls: ['', 'true', 'secret', 'secret:', 'secret:../a'],
  };
  it.each(Object.entries(bad))('refuse a bad %s and name the label', (name, values) => {
    for (const value of values)
      expect(() => parse({ [name]: value })).toThrow(`for label shoal.http.${name}: must`);
  });
});
