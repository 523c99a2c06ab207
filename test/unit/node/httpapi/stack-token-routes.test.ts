// Generated from the route table. Two clusters have the same stack `shop`, and one has other stacks too. On every route that is open to the
// token of `shop`, that token must not be able to tell the clusters apart, and an admin must.
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';

import { stackRules } from '../../../../node/httpapi/access/stack-routes.ts';
import { allRoutes } from '../../../../node/httpapi/route-table.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { requestOf } from '../../../lib/manager/releases-rig.ts';
import { oneOffOf, StacksRig, treeOf } from '../../../lib/stacks-rig.ts';

const token = { role: 'operator', scope: { stacks: ['shop'], grants: [] } };
const admin = {};

const routes = allRoutes({ clock: new VirtualClock(), doctor: {} }, {}, {}).map(
  ({ method, path }) => `${method} ${path}`,
);
const open = routes.filter((key) => key in stackRules);

/** What a path's parameter names, by the segment before it. */
const kinds = {
  stacks: 'stack',
  services: 'service',
  jobs: 'service',
  routes: 'service',
  'one-offs': 'service',
  tasks: 'task',
  containers: 'container',
  exec: 'exec',
  networks: 'network',
  secrets: 'secret',
  configs: 'config',
  nodes: 'node',
  trees: 'tree',
};

const filters = (name, value) => ({ query: { filters: JSON.stringify({ [name]: [value] }) } });
const byService = { service: (service) => ({ query: { service } }) };
const byVolume = { volume: (name) => ({ query: { name } }) };

const release = { stack: (name) => ({ body: requestOf({ shell: {} }, { name }) }) };
const serviceIn = (stack, container = {}, task = {}) => ({
  query: { version: '1' },
  body: {
    Name: `${stack}_new`,
    Labels: { 'com.docker.stack.namespace': stack },
    TaskTemplate: {
      ContainerSpec: { Image: 'shell:1', ...container },
      Networks: [{ Target: 'shop_default' }],
      ...task,
    },
  },
});

/** These may create a volume, so their refusal shows that its name is taken. */
const claimsName = new Set(['GET /shoal/seeds', 'POST /shoal/seeds', 'POST /shoal/volumes/import']);
/** Its response depends only on the request, even for an admin. */
const upload = 'POST /shoal/trees/:hash/upload';

/** Where a query or a body names an object: for each kind of object, the input with that name. */
const inputs = {
  'POST /services/create': {
    stack: (name) => serviceIn(name),
    network: (Target) => serviceIn('shop', {}, { Networks: [{ Target }] }),
    volume: (Source) =>
      serviceIn('shop', { Mounts: [{ Type: 'volume', Source, Target: '/data' }] }),
  },
  'POST /services/:id/update': { service: () => serviceIn('shop') },
  'POST /shoal/stacks/:name/plan': release,
  'POST /shoal/stacks/:name/releases': release,
  'POST /shoal/stacks/:name/checkpoints': { stack: (name) => ({ body: oneOffOf(name) }) },
  'POST /shoal/stacks/:name/one-offs': { stack: (name) => ({ body: oneOffOf(name) }) },
  'POST /shoal/trees/missing': { tree: (one) => ({ body: { Hashes: [one] } }) },
  'POST /shoal/trees/:hash/upload': { tree: () => ({ raw: treeOf('shop') }) },
  'GET /shoal/seeds': byVolume,
  'POST /shoal/seeds': {
    tree: (Hash) => ({ body: { Volume: `shop_${Hash}`, Hash } }),
    volume: (Volume) => ({ body: { Volume, Hash: hash('sha256', treeOf('shop')) } }),
  },
  'POST /shoal/volumes/import': {
    volume: (name) => ({ query: { name, stack: 'shop', dryRun: '1' } }),
  },
  'GET /shoal/images': { stack: (stack) => ({ query: { stack } }) },
  'POST /shoal/images/layers/find': { stack: (Stack) => ({ body: { Stack, Tag: 'web:1' } }) },
  'POST /shoal/images/layers/index': { stack: (Stack) => ({ body: { Stack, Tag: 'web:1' } }) },
  'POST /shoal/images/layers/stage': {
    stack: (stack) => ({ query: { stack, tag: 'web:1', id: `sha256:${'1'.repeat(64)}` } }),
  },
  'POST /shoal/images/layers': {
    stack: (stack) => ({ query: { stack, tag: 'web:1', id: `sha256:${'1'.repeat(64)}` } }),
  },
  'GET /services': {
    service: (ref) => filters('name', ref),
    stack: (name) => filters('label', `com.docker.stack.namespace=${name}`),
  },
  'GET /tasks': {
    service: (ref) => filters('service', ref),
    task: (ref) => filters('id', ref),
    node: (ref) => filters('node', ref),
  },
  'GET /networks': { network: (ref) => filters('name', ref) },
  'GET /secrets': { secret: (ref) => filters('names', ref) },
  'GET /configs': { config: (ref) => filters('names', ref) },
  'GET /events': { service: (ref) => filters('service', ref) },
  'GET /shoal/usage': { service: (ref) => filters('service', ref) },
  'GET /shoal/conditions': byService,
  'GET /shoal/timeline': byService,
  'GET /shoal/volumes': byService,
  'GET /shoal/volumes/inspect': byVolume,
  'GET /shoal/volumes/snapshots': byVolume,
  'GET /shoal/volumes/log': byVolume,
  'GET /shoal/volumes/backup': byVolume,
  'POST /shoal/volumes/backup': byVolume,
  'GET /shoal/stacks/:name/logs': { service: (services) => ({ query: { services } }) },
  'GET /shoal/stacks/:name/logs/search': { service: (services) => ({ query: { services } }) },
};

/** The requests of a route for each of the `names`. */
function requestsOf(key, names) {
  const [method, pattern] = key.split(' ');
  const segment = /([\w-]+)\/\**:/.exec(pattern)?.[1];
  const kind = kinds[segment];
  if (segment !== undefined && kind === undefined)
    throw new Error(`${key}: add ${segment} to "kinds"`);
  const request = (ref, { query, body = method === 'POST' ? {} : undefined, raw } = {}) => {
    const path = pattern.replace(':number', '1').replace(/\**:\w+/, ref);
    const search = new URLSearchParams({ stdout: '1', since: '0', ...query });
    return { method, target: `${path}?${search}`, body, raw };
  };
  const needsInput = kind === undefined && method === 'POST';
  const ways = { ...(!needsInput && { [kind ?? 'nothing']: () => ({}) }), ...inputs[key] };
  const all = { ...names, node: ['n1', 'n2'], nothing: [''] };
  return Object.entries(ways).flatMap(([named, inputOf]) =>
    all[named].map((ref) => request(named === kind ? ref : 'shop', inputOf(ref))),
  );
}

async function answersOf(rig, caller, requests) {
  const answers = [];
  for (const { method, target, ...content } of requests) {
    const { status, text } = await rig.ask(method, target, { ...caller, ...content });
    answers.push({ target, status, text });
  }
  return answers;
}

/** The third of the other stacks has problems. */
async function twoClusters(otherStacks) {
  const alone = new StacksRig();
  const shared = new StacksRig();
  await alone.plant('shop');
  const own = await shared.plant('shop');
  const others = [];
  for (const name of otherStacks) others.push(await shared.plant(name));
  for (const name of otherStacks.slice(2)) await shared.breakStack(name);
  alone.settle(shared.cluster.nowMs - alone.cluster.nowMs);
  return { alone, shared, own, others };
}

/** The starts of ids, most of which are ambiguous. */
function prefixesOf(names) {
  return Object.fromEntries(
    Object.entries(names).map(([kind, [id]]) => [kind, [id.slice(0, 1), id.slice(0, -1)]]),
  );
}

let unchanged;
beforeAll(async () => {
  unchanged = await twoClusters(['shop_eu', 'shop-eu', 'sho']);
});

test('every rule is for a route that exists', () => {
  expect(Object.keys(stackRules).filter((key) => !routes.includes(key))).toEqual([]);
});

test('a route without a rule, and the engine, refuse the token before they do anything', async () => {
  const { http, view } = unchanged.shared;
  const before = [view.revision, http.engine.requests.length];
  const ofEngine = [
    'GET /images/json',
    'GET /volumes',
    'POST /build',
    'GET /metrics',
    'GET /networks/x?scope=local',
    'GET /events?filters={"type":["container"]}',
  ];
  for (const key of [
    ...routes.filter((one) => !open.includes(one) && one !== 'GET /shoal/doctor'),
    ...ofEngine,
  ]) {
    const [method, path] = key.split(' ');
    const { status, text } = await http.ask(method, path.replaceAll(/\**:\w+/g, 'shop'), token);
    expect([key, status, text]).toEqual([
      key,
      403,
      expect.stringMatching(/needs the admin role|limited to the stack shop/),
    ]);
  }
  expect([view.revision, http.engine.requests.length]).toEqual(before);
});

describe('the token reaches nothing of another stack', () => {
  test.each(open)('%s', async (key) => {
    const isRead = /^(GET|HEAD) /.test(key);
    const { alone, shared, own, others } = isRead ? unchanged : await twoClusters(['shop_eu']);
    const foreign = others.flatMap((names) => requestsOf(key, names));
    const before = [shared.view.revision, shared.relayed.length];
    const answers = await answersOf(shared, token, foreign);
    if (claimsName.has(key)) expect(answers.filter(({ status }) => status < 400)).toEqual([]);
    else expect(answers).toEqual(await answersOf(alone, token, foreign));
    expect([shared.view.revision, shared.relayed.length]).toEqual(before);

    if (isRead && !claimsName.has(key)) {
      const more = [own, ...[own, ...others].map(prefixesOf)].flatMap((names) =>
        requestsOf(key, names),
      );
      expect(await answersOf(shared, token, more)).toEqual(await answersOf(alone, token, more));
    }

    // The controls. If the first fails for a new route, plant its objects in `StacksRig`, or add its `inputs`.
    const seen = await answersOf(shared, admin, foreign);
    const { limit } = stackRules[key];
    const isByName = limit === 'stack' || key.includes('/images/layers');
    const unseen = isByName ? answers : await answersOf(alone, admin, foreign);
    expect(
      !isDeepStrictEqual(seen, unseen),
      `an admin reaches the other stacks: ${JSON.stringify(seen.at(-1))}`,
    ).toBe(limit !== 'shared' && key !== upload);
    // Docker's API gives some invalid requests the status 500.
    const statusesOf = async (rig, caller) =>
      (await answersOf(rig, caller, requestsOf(key, own))).map(({ status }) =>
        status === 500 ? 400 : status,
      );
    expect(await statusesOf(shared, token), 'its own stack is open to the token').toEqual(
      await statusesOf(alone, admin),
    );
  });
});
