// Shows which cluster DNS names a container can resolve, and that incremental updates give the same
// answers as a full state.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { objectName } from '../../../../cli/compose/translate/names.ts';
import {
  newEndpointSet,
  newNetworkUpdate,
  type EndpointSet,
} from '../../../../proto/gen/dispatcher.ts';
import { DnsZone } from '../../../../worker/dataplane/dns-zone.ts';
import { hasContestedName } from '../../../../worker/dataplane/own-names.ts';
import {
  completeUpdate,
  localNode,
  localServiceOf,
  memberOf,
  serviceOf,
} from '../../../lib/worker/network-state.ts';

const onFront = '127.50.0.9';
const onBoth = '127.51.0.8';
const onVault = '127.52.0.9';
const clients = [
  localServiceOf('one', ['127.49.0.9', onFront]),
  localServiceOf('two', ['127.50.0.8', onBoth]),
  localServiceOf('locked', [onVault]),
];
const web = serviceOf(
  'Web',
  [
    memberOf('Web.1.a', ['127.49.0.1', '127.50.0.1']),
    memberOf('Web.2.b', ['127.49.0.2', '127.50.0.2']),
    memberOf('Web.3.c', ['127.49.0.3', '127.50.0.3'], { serving: false }),
  ],
  { vips: ['127.49.0.200', '127.50.0.200'], aliases: ['www'] },
);
const db = serviceOf('db', [
  memberOf('db.1.a', ['127.51.0.1']),
  memberOf('db.2.b', ['127.51.0.2']),
]);

function zoneOf(...sets: EndpointSet[]): DnsZone {
  const zone = new DnsZone(localNode);
  zone.apply(completeUpdate([...clients, ...sets]));
  return zone;
}

/** Queries the zone, and returns the sorted addresses, the PTR name, or the kind of response. */
function ask(zone: DnsZone, source: string, name: string): string | string[] {
  const client = zone.client(source);
  if (client === undefined) return 'dropped';
  const answer = zone.lookup(client, name);
  if (answer.kind === 'addresses') return answer.addresses.toSorted();
  return answer.kind === 'pointer' ? answer.name : answer.kind;
}

function attachmentOf(id: string, address: string): EndpointSet {
  const member = memberOf('box', [address], { id, nodeId: localNode });
  return { ...serviceOf(id, [member], { aliases: ['shell'] }), serviceName: '' };
}

describe("the name of a stack's own service", () => {
  const caller = '127.50.0.7';
  const ownTask = '127.51.0.1';
  const ownVip = '127.51.0.200';
  const otherTask = '127.50.0.2';
  const otherVip = '127.50.0.201';
  const app = { ...localServiceOf('shop_app', [caller, '127.51.0.7']), stack: 'shop' };
  const redisOf = (stack, address, vips, { name = 'redis', ...member } = {}) => {
    const members = [memberOf(`${stack}.1`, [address], member)];
    const aliases = [name, 'cache'];
    return { ...serviceOf(objectName(`${stack}_${name}`), members, { vips, aliases }), stack };
  };
  const other = redisOf('blog', otherTask, [otherVip]);
  const own = redisOf('shop', ownTask, [ownVip]);
  const unwritten = { ...own, members: [], networks: [{ networkId: '51', vip: '', names: [] }] };

  it.each([
    ['runs', own, [ownVip], [ownTask]],
    ['has no task', { ...own, members: [] }, [ownVip], []],
    ['is unhealthy', redisOf('shop', ownTask, [ownVip], { serving: false }), [ownVip], []],
    ['starts', redisOf('shop', ownTask, [ownVip], { resolvesToSelf: true }), [ownVip], [ownTask]],
    ['runs with dnsrr', redisOf('shop', ownTask, []), [ownTask], [ownTask]],
    ['is down with dnsrr', redisOf('shop', ownTask, [], { serving: false }), [], []],
    [
      'runs on the shared network',
      redisOf('shop', '127.50.0.1', []),
      ['127.50.0.1'],
      ['127.50.0.1'],
    ],
    ['is not written yet', unwritten, [], []],
    [
      'shares no network with the caller',
      redisOf('shop', '127.52.0.1', []),
      [otherVip],
      [otherTask],
    ],
  ])('has its answers while the service %s', (_, set, addresses, tasks) => {
    const zone = zoneOf(app, other, set);
    const answers = ['redis', 'REDIS', 'tasks.redis'].map((name) => ask(zone, caller, name));
    expect(answers).toEqual([addresses, addresses, tasks]);
  });

  it('is not forwarded before the service is written', () => {
    expect(ask(zoneOf(app, unwritten), caller, 'redis')).toEqual([]);
  });

  it.each(['Redis', 'my.redis', 'r'.repeat(60)])('may be %s', (name) => {
    const sets = [redisOf('blog', otherTask, [], { name }), redisOf('shop', ownTask, [], { name })];
    expect(ask(zoneOf(app, ...sets), caller, name)).toEqual([ownTask]);
  });

  it('leaves other callers, qualified names and aliases alone', () => {
    const zone = zoneOf(app, other, { ...own, members: [] });
    expect(ask(zone, onBoth, 'redis')).toEqual([otherVip]);
    for (const name of ['redis.app_front', 'blog_redis', 'cache'])
      expect(ask(zone, caller, name)).toEqual([otherVip]);
  });

  it('also leads to a service of the same stack that has it as an alias', () => {
    const member = memberOf('shop_next.1', ['127.51.0.3']);
    const next = { ...serviceOf('shop_next', [member], { aliases: ['redis'] }), stack: 'shop' };
    const zone = zoneOf(app, other, own, next);
    expect(ask(zone, caller, 'redis')).toEqual([ownVip, '127.51.0.3']);
  });

  it('ends with the service, except for the last tasks of a removed stack', () => {
    const zone = zoneOf(app, other, own);
    zone.apply(newNetworkUpdate({ remove: [own.serviceId] }));
    expect(ask(zone, caller, 'redis')).toEqual([otherVip]);
    const leaving = { ...app, serviceName: '', networks: [] };
    zone.apply(newNetworkUpdate({ put: [leaving] }));
    expect(ask(zone, caller, 'redis')).toEqual([]);
    zone.apply(newNetworkUpdate({ remove: [app.serviceId] }));
    zone.apply(newNetworkUpdate({ put: [leaving] }));
    expect(ask(zone, caller, 'redis')).toEqual([otherVip]);
  });

  const declared = (...declaredNames) =>
    newEndpointSet({ serviceId: 'names', stack: 'shop', declaredNames });

  it('leads nowhere while the project only declares it', () => {
    const zone = zoneOf(app, other, declared('redis', 'cache'));
    for (const name of ['REDIS', 'tasks.redis', 'cache'])
      expect(ask(zone, caller, name)).toEqual([]);
    expect(ask(zone, caller, 'blog_redis')).toEqual([otherVip]);
    expect(ask(zone, onBoth, 'redis')).toEqual([otherVip]);
    zone.apply(newNetworkUpdate({ put: [own] }));
    expect(ask(zone, caller, 'cache')).toEqual([ownVip]);
    zone.apply(newNetworkUpdate({ remove: ['names', own.serviceId] }));
    expect(ask(zone, caller, 'cache')).toEqual([otherVip]);
  });

  it('is a public name again if it is declared with a dot', () => {
    const name = 's3.example.com';
    const zone = zoneOf(app, redisOf('blog', otherTask, [], { name }), declared(name));
    expect(ask(zone, caller, name)).toBe('forward');
  });

  it('gives way to a link, for the linking task alone', () => {
    const links = new Map([
      ['redis', 'blog_redis'],
      ['store', 'absent'],
    ]);
    const member = memberOf('shop_tests.1', ['127.50.0.8'], { nodeId: localNode, links });
    const zone = zoneOf(app, other, own, { ...serviceOf('shop_tests', [member]), stack: 'shop' });
    expect(['Redis', 'store'].map((name) => ask(zone, '127.50.0.8', name))).toEqual([
      [otherVip],
      [],
    ]);
    expect(['redis', 'store'].map((name) => ask(zone, caller, name))).toEqual([
      [ownVip],
      'forward',
    ]);
  });

  it('is contested only on a node where a task of the stack could meet the other', () => {
    const apart = redisOf('blog', '127.52.0.1', []);
    const sets = [app, other, declared('redis')];
    expect(hasContestedName(sets, localNode)).toBe(true);
    expect(hasContestedName(sets, 'elsewhere')).toBe(false);
    expect(hasContestedName([app, apart, declared('redis')], localNode)).toBe(false);
    expect(hasContestedName([app, other], localNode)).toBe(false);
    expect(hasContestedName([...sets, own], localNode)).toBe(false);
  });
});

describe('DnsZone', () => {
  it("answers another stack with a token's service only if nothing else has the name", () => {
    const member = memberOf('guest.1.a', ['127.50.0.7'], { nodeId: localNode });
    const guest = { ...serviceOf('guest', [member], { aliases: ['db', 'www'] }), stack: 'pr-1' };
    const zone = zoneOf(guest, web, db);
    expect(ask(zone, onBoth, 'db')).toEqual(['127.50.0.7']);
    const topology = { ...completeUpdate([]).topology, tokenStacks: ['pr-*'] };
    zone.apply(newNetworkUpdate({ topology }));
    expect(ask(zone, onBoth, 'db')).toEqual(['127.51.0.1', '127.51.0.2']);
    expect(ask(zone, onBoth, 'www')).toEqual(['127.50.0.200']);
    expect(ask(zone, onFront, 'db')).toEqual(['127.50.0.7']);
    expect(ask(zone, '127.50.0.7', 'www')).toContain('127.50.0.7');
    zone.apply(newNetworkUpdate({ put: [{ ...db, members: [] }] }));
    expect(ask(zone, onBoth, 'db')).toEqual([]);
  });

  it("leads a starting task, and nobody else, to itself by its service's names", () => {
    const own = '127.50.0.7';
    const fields = { nodeId: localNode, serving: false, resolvesToSelf: true };
    const zone = zoneOf({ ...web, members: [...web.members, memberOf('Web.4.d', [own], fields)] });
    expect([ask(zone, own, 'web'), ask(zone, own, 'www')]).toEqual([[own], [own]]);
    expect(ask(zone, own, 'tasks.web')).toEqual(['127.50.0.1', '127.50.0.2']);
    expect(ask(zone, onFront, 'web')).toEqual(['127.50.0.200']);
  });

  it('leads an only replica to itself, except by an alias that another service has too', () => {
    const own = '127.50.0.7';
    const member = memberOf('broker.1.a', [own], { nodeId: localNode, ownsNames: true });
    const broker = serviceOf('broker', [member], { aliases: ['www'] });
    const networks = broker.networks.map((network) => ({ ...network, vip: '127.50.0.201' }));
    const zone = zoneOf(web, { ...broker, networks });
    expect(ask(zone, own, 'broker')).toEqual([own]);
    expect(ask(zone, onFront, 'broker')).toEqual(['127.50.0.201']);
    expect(ask(zone, own, 'www')).toEqual(['127.50.0.200', '127.50.0.201']);
  });

  it('serves a stopping container whose network was removed, and forgets the network after it', () => {
    const zone = zoneOf(web);
    const topology = { ...completeUpdate([]).topology, networks: [] };
    zone.apply(newNetworkUpdate({ topology }));
    expect(ask(zone, onFront, 'example.org')).toBe('forward');
    expect(ask(zone, onVault, 'example.org')).toBe('missing');
    zone.apply(newNetworkUpdate({ remove: clients.map(({ serviceId }) => serviceId) }));
    zone.apply(newNetworkUpdate({ topology, put: clients }));
    expect(ask(zone, onFront, 'example.org')).toBe('missing');
  });

  it('resolves a host name to the serving tasks that have it, unless it names a VIP', () => {
    const hostNames = ['Mail.example.org', 'www'];
    const members = [1, 2, 3].map((slot) =>
      memberOf(`mail.${slot}`, [`127.50.3.${slot}`], { hostNames, serving: slot < 3 }),
    );
    const zone = zoneOf(web, serviceOf('mail', members));
    expect(ask(zone, onFront, 'mail.example.org')).toEqual(['127.50.3.1', '127.50.3.2']);
    expect(ask(zone, onFront, 'www')).toEqual(['127.50.0.200']);
    zone.apply(newNetworkUpdate({ put: [serviceOf('mail', members.slice(2))] }));
    expect(ask(zone, onFront, 'mail.example.org')).toBe('forward');
  });

  it('has no clients while the local containers are on ingress alone', () => {
    const zone = new DnsZone(localNode);
    zone.apply(completeUpdate([localServiceOf('published', ['127.49.0.9'])]));
    expect(zone.hasClients).toBe(false);
    zone.apply(newNetworkUpdate({ put: clients }));
    expect(zone.hasClients).toBe(true);
  });

  it.each([
    [onFront, 'web', ['127.50.0.200']],
    [onFront, 'WWW', ['127.50.0.200']],
    [onFront, 'web.app_FRONT', ['127.50.0.200']],
    [onFront, 'tasks.web', ['127.50.0.1', '127.50.0.2']],
    [onFront, 'tasks.www.app_front', ['127.50.0.1', '127.50.0.2']],
    [onFront, 'web.2.b', ['127.50.0.2']],
    [onFront, 'web.2.b.app_front', ['127.50.0.2']],
    [onFront, 'web.3.c', []],
    [onFront, '3.0.50.127.in-addr.arpa', 'Web.3.c.app_front'],
    [onFront, '200.0.50.127.IN-ADDR.ARPA', 'Web.app_front'],
    [onFront, '77.0.50.127.in-addr.arpa', 'missing'],
    [onFront, 'example.test', 'forward'],
    [onFront, 'db', 'forward'],
    [onFront, 'db.back', 'forward'],
    [onFront, '1.0.51.127.in-addr.arpa', 'forward'],
    [onFront, 'web.1.a.ingress', 'forward'],
    [onFront, '1.0.49.127.in-addr.arpa', 'forward'],
    ['127.49.0.9', 'web', ['127.50.0.200']],
    [onBoth, 'web', ['127.50.0.200']],
    [onBoth, 'web.back', 'forward'],
    [onBoth, 'db', ['127.51.0.1', '127.51.0.2']],
    [onVault, 'locked', [onVault]],
    [onVault, 'web', 'missing'],
    [onVault, 'example.test', 'missing'],
    ['127.50.0.1', 'web', 'dropped'],
    ['127.0.0.1', 'web', 'dropped'],
  ])('answers %s asking for %s with %j', (source, name, expected) => {
    expect(ask(zoneOf(web, db), source, name)).toEqual(expected);
  });

  it('prefers an encrypted network when two networks have the name', () => {
    const zone = zoneOf(serviceOf('both', [memberOf('both.1.a', ['127.50.0.5', '127.51.0.5'])]));
    expect(ask(zone, onBoth, 'tasks.both')).toEqual(['127.50.0.5']);
    const { topology } = completeUpdate([]);
    const driverOptions = new Map([['encrypted', '']]);
    const networks = topology.networks.map((one) =>
      one.name === 'back' ? { ...one, driverOptions } : one,
    );
    zone.apply(newNetworkUpdate({ topology: { ...topology, networks } }));
    expect(ask(zone, onBoth, 'tasks.both')).toEqual(['127.51.0.5']);
  });

  it('keeps the names of a service without a serving task', () => {
    const starting = memberOf('slow.1.a', ['127.50.0.5'], { serving: false });
    const zone = zoneOf(
      serviceOf('idle', [], { vips: ['127.50.0.201'] }),
      serviceOf('slow', [starting]),
    );
    const answers = ['idle', 'tasks.idle', 'slow'].map((name) => ask(zone, onFront, name));
    expect(answers).toEqual([['127.50.0.201'], [], []]);
  });

  it('answers a shared alias with the VIPs of the services that serve', () => {
    const aliases = ['www'];
    const zone = zoneOf(
      web,
      serviceOf('blue', [memberOf('blue.1.a', ['127.50.0.5'])], {
        vips: ['127.50.0.201'],
        aliases,
      }),
      serviceOf('green', [], { vips: ['127.50.0.202'], aliases }),
    );
    expect(ask(zone, onFront, 'www')).toEqual(['127.50.0.200', '127.50.0.201']);
    zone.apply(newNetworkUpdate({ remove: ['Web'] }));
    expect(ask(zone, onFront, 'www')).toEqual(['127.50.0.201']);
  });

  it('answers from one network when client and service share two', () => {
    const member = memberOf('api.1.a', ['127.50.0.5', '127.51.0.5']);
    const zone = zoneOf(serviceOf('api', [member]));
    expect([ask(zone, onBoth, 'api'), ask(zone, onBoth, 'api.back')]).toEqual([
      ['127.50.0.5'],
      ['127.51.0.5'],
    ]);
  });

  it('lets an attached container see all its networks, whichever address it asks from', () => {
    const zone = zoneOf(web, db, attachmentOf('a', '127.50.0.7'), attachmentOf('b', '127.51.0.7'));
    expect(ask(zone, '127.50.0.7', 'db.1.a')).toEqual(['127.51.0.1']);
    expect(['box', 'shell', 'tasks.shell'].map((name) => ask(zone, onFront, name))).toEqual([
      ['127.50.0.7'],
      ['127.50.0.7'],
      'forward',
    ]);
    zone.apply(newNetworkUpdate({ remove: ['b'] }));
    expect(ask(zone, '127.50.0.7', 'db.1.a')).toBe('forward');
  });

  it('answers after any differences as a zone built from the final state does', async () => {
    const ids = [1, 2, 3];
    const change = fc.record({
      id: fc.constantFrom(...ids),
      tasks: fc.integer({ min: -1, max: 2 }),
      hasVip: fc.boolean(),
      hasAlias: fc.boolean(),
      isLocal: fc.boolean(),
    });
    const names = [
      'shared',
      'tasks.shared',
      ...ids.flatMap((id) => [`s${id}`, `tasks.s${id}`, `s${id}.1`, `1.${id}.50.127.in-addr.arpa`]),
    ];
    const sources = [onFront, ...ids.map((id) => `127.50.${id}.1`)];
    const answers = (zone: DnsZone) =>
      sources.map((source) => names.map((name) => ask(zone, source, name)));
    await fc.assert(
      fc.property(fc.array(change), (changes) => {
        const zone = zoneOf();
        const state = new Map<string, EndpointSet>();
        for (const { id, tasks, hasVip, hasAlias, isLocal } of changes) {
          const name = `s${id}`;
          const members = Array.from({ length: tasks }, (_, slot) =>
            memberOf(`${name}.${slot}`, [`127.50.${id}.${slot}`], {
              nodeId: isLocal ? localNode : 'there',
            }),
          );
          const set = serviceOf(name, members, {
            vips: hasVip ? [`127.50.${id}.200`] : [],
            aliases: hasAlias ? ['shared'] : [],
          });
          zone.apply(newNetworkUpdate(tasks < 0 ? { remove: [name] } : { put: [set] }));
          if (tasks < 0) state.delete(name);
          else state.set(name, set);
        }
        expect(answers(zone)).toEqual(answers(zoneOf(...state.values())));
      }),
    );
  });
});
