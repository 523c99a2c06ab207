import { expect, it } from 'vitest';
import { findGroups } from '../../../../cli/compose/translate/groups.ts';

const bind = (source, more = {}) => ({
  volumes: [{ type: 'bind', source, target: '/x', ...more }],
});
const volume = (source) => ({ volumes: [{ type: 'volume', source, target: '/x' }] });
const socket = bind('/var/run/docker.sock');
const quiet = '--providers.docker.exposedByDefault=false';
const traefik = (...command) => ({ ...socket, image: 'traefik:v3', command });
const web = { labels: { 'traefik.enable': 'true' } };
const host = { network_mode: 'host' };
const caller = { extra_hosts: ['host.docker.internal=host-gateway'] };
const files = {
  '/p/calls.conf': 'proxy_pass http://host.docker.internal:8123;',
  '/p/comment.conf': '# proxy_pass http://host.docker.internal:8123;',
};
const configs = { calls: { file: '/p/calls.conf' } };
const facts = {
  projectMount: (_, { source }) => (source in files ? {} : undefined),
  readFile: (path) =>
    Buffer.from(
      files[path] ??
        'providers:\n  # swarm:\n  docker:\n    endpoint: tcp://api:2375\n    exposedByDefault: false',
    ),
};
const volumes = {
  disk: { name: 'disk', driver_opts: { o: 'bind', device: '/srv/disk' } },
  nfs: { name: 'nfs', driver_opts: { type: 'nfs', device: ':/export' } },
};

it.each([
  ['labels for Traefik', { lb: traefik(quiet), web }, 'lb web'],
  [
    'exposedByDefault',
    { lb: traefik(), off: { labels: { 'traefik.enable': 'false' } }, far: { networks: {} } },
    'db lb',
  ],
  ['the swarm provider', { lb: traefik('--providers.swarm'), web }, ''],
  ['swarm mode', { lb: traefik('--providers.docker.swarmMode=true'), web }, ''],
  ['a global proxy', { lb: { ...traefik(), deploy: { mode: 'global' } }, web }, ''],
  ['an opt-out', { lb: { ...traefik(), 'x-shoal': { placement: { group: 'none' } } }, web }, ''],
  [
    'a socket proxy in traefik.yml',
    { api: socket, lb: bind('/p/t.yml', { target: '/traefik.yml' }), web },
    'api lb web',
  ],
  [
    'a socket proxy beside Traefik',
    { 'socket-proxy': socket, lb: { ...traefik(quiet), volumes: [] }, web },
    'lb socket-proxy web',
  ],
  ['labels for Caddy', { caddy: socket, app: { labels: { caddy_0: 'a.test' } }, web }, 'app caddy'],
  [
    'VIRTUAL_HOST',
    { 'nginx-proxy': socket, app: { environment: { VIRTUAL_HOST: 'a.test' } } },
    'app nginx-proxy',
  ],
  [
    'labels for Ofelia',
    { ofelia: { ...socket, command: ['--docker'] }, app: { labels: { 'ofelia.enabled': 'true' } } },
    'app ofelia',
  ],
  [
    'labels for autoheal',
    { autoheal: socket, app: { labels: { autoheal: 'true' } } },
    'app autoheal',
  ],
  ['an unknown user of the socket', { tool: socket, web }, 'db tool web'],
  ['the host network', { one: host, two: host, caller }, 'caller one two'],
  [
    'the host in a mounted file or a config',
    {
      host,
      one: bind('/p/calls.conf'),
      two: { configs: [{ source: 'calls' }] },
      three: bind('/p/comment.conf'),
    },
    'host one two',
  ],
  ['host-gateway without a service on the host', { one: caller, two: caller }, ''],
  [
    'a written system path',
    { one: bind('/run/php'), two: bind('/var/run/php/a.sock', { read_only: true }) },
    'one two',
  ],
  ["the host's own files", { one: bind('/etc/localtime'), two: bind('/etc/localtime') }, ''],
  [
    'a device',
    { one: volume('disk'), two: volume('disk'), three: bind('/srv/disk/a') },
    'one three two',
  ],
  ['a network share', { one: volume('nfs'), two: volume('nfs') }, ''],
  [
    'namespaces and volumes_from',
    {
      one: { pid: 'service:db' },
      two: { ipc: 'container:shop-db-1' },
      three: { volumes_from: ['db:ro'] },
    },
    'db one three two',
  ],
])('finds the services to link for %s', (_, given, expected) => {
  const services = Object.fromEntries(
    Object.entries({ db: {}, ...given }).map(([name, one]) => [
      name,
      { networks: { default: null }, ...one },
    ]),
  );
  const linked = [...findGroups({ name: 'shop', services, volumes, configs }, facts)].filter(
    ([, { Links }]) => Links.some(({ Network }) => !Network),
  );
  expect(
    linked
      .map(([name]) => name)
      .toSorted()
      .join(' '),
  ).toBe(expected);
});
