import { expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { runStatus } from '../../../../cli/commands/swarm/status.ts';
import { stackNamespaceLabel } from '../../../../proto/http/release-request.ts';
import { infoJson, serviceJson } from '../../../lib/cli/cli-objects.ts';

function service(stack: string, short: string, facts = {}) {
  const spec = {
    Labels: { [stackNamespaceLabel]: stack, 'shoal.http.host': `www.${stack}.test, ${stack}.test` },
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1', Mounts: [{ Source: `${stack}_data` }, { Source: '' }] },
      Networks: [{ Target: `net-${stack}` }],
    },
  };
  return serviceJson({ id: `id-${stack}-${short}`, name: `${stack}_${short}`, spec, ...facts });
}

/** `web` and `state` describe the service shop_web, and `release` its stack. */
async function status(given = {}): Promise<string> {
  const { web, state = 'ready', release = 'succeeded', others = 19, isTerminal = true } = given;
  const services = [
    service('shop', 'web', web),
    service('shop', 'db'),
    ...Array.from({ length: others }, (_, number) => service(`app${number}`, 'web')),
  ];
  const routes = {
    '/info': infoJson(),
    '/nodes': [],
    '/tasks': [],
    '/services': services,
    '/shoal/risks': [],
    '/shoal/volumes/problems': [],
    '/shoal/problems': given.problems ?? [],
    '/shoal/conditions': services.map(({ ID }, at) => ({ ID, State: at === 0 ? state : 'ready' })),
    '/shoal/stacks': [{ Name: 'shop', Release: { State: release }, Offline: given.Offline }],
  };
  const call = async ({ path }) => {
    if (path in routes && path !== given.lacks) return routes[path];
    throw new DaemonError(404, 'page not found');
  };
  let text = '';
  const context = {
    api: { call },
    clock: { wallMs: () => 0 },
    out: (more) => (text += more),
    err: () => undefined,
    sinks: { out: { isTerminal } },
  };
  await runStatus(context, given.flags ?? {}, new AbortController().signal);
  return text;
}

const problem = (ID: string, Cause = '') => ({
  problems: [{ Kind: 'node-warning', Subject: { ID, Name: '' }, Cause, Since: '', Remedy: '' }],
});

test.each([
  ['all work', {}],
  ['a one-shot service has ended', { web: { running: 0 }, state: 'done' }],
  ['an update has completed', { web: { more: { UpdateStatus: { State: 'completed' } } } }],
  ['a problem concerns only the cluster', problem('')],
])('one line replaces the services when %s', async (_, given) => {
  expect(await status(given)).toContain(
    '\n\n20 healthy stacks with 21 services: see "shoal status --all"\n\n',
  );
});

test.each([
  ['a missing replica', { web: { running: 0 } }],
  ['a starting service', { state: 'starting' }],
  ['a failed service', { state: 'failed' }],
  ['an update', { web: { more: { UpdateStatus: { State: 'updating' } } } }],
  ['a running release', { release: 'running' }],
  ['a release that was rolled back', { release: 'rolled-back' }],
  ['stopped services', { Offline: 'stopped' }],
  ['a maintenance', { Offline: 'maintenance' }],
  ['a problem of its own', problem('shop')],
  ['a problem of a service', problem('id-shop-web')],
  ['a problem of a volume', problem('shop_data')],
  ['a problem of a network', problem('net-shop')],
  ['a problem of a domain', problem('shop.test')],
  ["a task in a node's warning", problem('n1', 'shop_web.1 does not listen')],
])('a stack with %s stays whole', async (_, given) => {
  expect(await status(given)).toMatch(
    /PORTS\nshop_db .*\nshop_web .*\n… and 19 healthy stacks with 19 services/,
  );
});

test('a service without a stack stays', async () => {
  expect(await status({ web: { spec: {} } })).toMatch(/PORTS\nshop_web .*\n… and 20 healthy/);
});

test.each([
  { isTerminal: false },
  { flags: { all: true } },
  { flags: { json: true } },
  { others: 18 },
  { lacks: '/shoal/conditions' },
  { lacks: '/shoal/stacks' },
])('nothing is folded with %j', async (given) => {
  const text = await status(given);
  expect(text).toContain('app0_web');
  expect(text).toBe(await status({ ...given, isTerminal: false }));
});

test.each([
  ['until "shoal service promote"', true],
  ['for 300 s', false],
])('a canary that runs %s names the command that it waits for: %s', async (end, waits) => {
  const Message = `update in progress: the canary gets 10% of the requests ${end}`;
  const web = { more: { UpdateStatus: { State: 'updating', Message } } };
  const note = /canary of shop_web waits .*"shoal service promote shop_web"/;
  expect(note.test(await status({ web }))).toBe(waits);
});
