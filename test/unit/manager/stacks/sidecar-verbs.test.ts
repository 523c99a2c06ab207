// `compose start` and `restart` with sidecars, from the CLI to the agent's task runners.
import { afterEach, beforeEach, expect, test } from 'vitest';

import {
  runComposeRestart,
  runComposeStart,
  runComposeStop,
} from '../../../../cli/commands/compose/lifecycle.ts';
import { isStopped } from '../../../../manager/store/replicas.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { RunnerNode } from '../../../lib/manager/runner-node.ts';

let rig, clock, node, file, printed;
/** The service of each container that has started since the deploy. */
let started;
/** Says whether the target's port accepts connections. */
let isOpen;

const nameOf = (taskId) => node.assignments.get(taskId).serviceName.replace('shop_', '');
const runs = (name) =>
  [...node.executor.containers].some(([id, one]) => one.state === 'running' && nameOf(id) === name);

beforeEach(async () => {
  rig = Object.assign(new ReleasesRig(), { playsNodes: false });
  clock = Object.assign(new VirtualClock(), { wallMs: () => rig.fixture.wallMs });
  node = new RunnerNode(rig, clock, 'n1');
  await node.group[Symbol.asyncDispose]();
  [printed, started, isOpen] = ['', [], () => runs('app')];
  node.sockets = { listeners: async () => [], accepts: async () => isOpen() };
  const start = node.executor.start.bind(node.executor);
  node.executor.start = (task, ...rest) => {
    started.push(nameOf(task.taskId));
    return start(task, ...rest);
  };
  node.executor.missingCheckProgram = async () => '';
  node.start();
});
afterEach(() => node.group[Symbol.asyncDispose]());

async function pass(seconds) {
  for (let step = 0; step < 2 * seconds; step += 1) {
    await clock.settle();
    rig.advance(500);
    await clock.advance(500);
    node.exchange();
    rig.run();
  }
}

async function deploy(services) {
  const more = { restart: 'always', deploy: { placement: { constraints: ['node.id==n1'] } } };
  const all = Object.entries(services).map(([name, keys]) => [
    name,
    { image: `${name}:1`, ...more, ...keys },
  ]);
  file = Buffer.from(JSON.stringify({ name: 'shop', services: Object.fromEntries(all) }));
  const { Release } = await rig.start(Object.fromEntries(all));
  await pass(60);
  expect((await rig.status(Release)).State).toBe('succeeded');
  started.length = 0;
}

async function call({ method, path, body, query }) {
  if (method === 'POST') return await rig.api.stacks.command(rig.caller, 'shop', body);
  if (path.includes('/stacks/')) return await rig.api.stacks.get(context, 'shop');
  if (path.endsWith('/conditions')) return await rig.api.problems.conditions(context);
  const services = rig.view.services().map(({ id, current: { spec } }) => ({
    ID: id,
    Spec: { Name: spec.name, Labels: Object.fromEntries(spec.labels), Mode: { Replicated: {} } },
  }));
  if (path !== '/services') return services.find(({ ID }) => path.endsWith(ID)) ?? [];
  const { id } = JSON.parse(query.filters);
  return services.filter(({ ID }) => id === undefined || JSON.stringify(id).includes(ID));
}

function compose(verb, services = [], options = {}) {
  const client = {
    api: { call },
    clock: { nowMs: () => clock.nowMs(), sleep: () => pass(0.5) },
    err: (text) => (printed += text),
    openScreen: () => undefined,
  };
  const isFile = (path) => path === '/shop/compose.yaml';
  const host = { directory: '/shop', variable: () => undefined, isFile, read: () => file };
  const args = { options, host, services, flags: { deps: true, waitTimeout: 120 } };
  return verb(client, args, context.signal);
}

const after = (name, condition = 'service_started') => ({ depends_on: { [name]: { condition } } });
const vpn = { 'x-shoal': { route: { host: 'a.test', port: 80 } } };
const app = { network_mode: 'service:vpn', ...after('vpn') };

test.each([
  ['a sidecar', {}, ['vpn', 'app']],
  ['two sidecars', { second: app }, ['vpn', 'app', 'second']],
  [
    'a sidecar and its dependency',
    { api: after('vpn'), app: { ...app, ...after('api') } },
    ['vpn', 'api', 'app'],
  ],
])("a start lets only %s pass the target's closed port", async (_, more, early) => {
  await deploy({ vpn, client: after('vpn'), app, ...more });
  await compose(runComposeStop);
  const openAtMs = clock.nowMs() + 60_000;
  let before;
  isOpen = () => {
    if (clock.nowMs() >= openAtMs) before ??= started.toSorted();
    return before !== undefined;
  };
  await compose(runComposeStart);
  expect([before, started.at(-1)]).toEqual([early.toSorted(), 'client']);
  expect(printed).not.toContain('compose start');
});

test("a start reaches the sidecar of a sidecar, which opens the target's port", async () => {
  await deploy({ vpn, outer: app, app: { network_mode: 'service:outer', ...after('outer') } });
  await compose(runComposeStop);
  await compose(runComposeStart);
  expect(started).toEqual(['vpn', 'outer', 'app']);
});

test('a start names the stopped sidecar that may open the port', async () => {
  await deploy({ vpn, app });
  await compose(runComposeStop);
  const advice = 'its sidecar app is stopped: run "shoal compose start app"';
  await expect(compose(runComposeStart, ['vpn'])).rejects.toThrow(advice);
  expect(printed).toContain(advice);
  await compose(runComposeStart, ['app']);
});

test.each([
  ['with', {}],
  ['without', { projectName: 'shop' }],
])("a restart %s the project's files starts a sidecar once", async (_, options) => {
  await deploy({ vpn, app });
  const stop = node.executor.stop.bind(node.executor);
  node.executor.stop = async (id, ...rest) => {
    if (nameOf(id) === 'vpn') await clock.sleep(5000, context.signal);
    return await stop(id, ...rest);
  };
  isOpen = () => true;
  await compose(runComposeRestart, [], options);
  expect(started).toEqual(['vpn', 'app']);
});

test('a restart starts a sidecar that the health check of its target needs', async () => {
  await deploy({ vpn: { healthcheck: { test: ['CMD', 'true'] } }, app });
  node.executor.startHealth = 'starting';
  const Waves = [[rig.named('vpn').id], [rig.named('app').id]];
  await rig.api.stacks.command(rig.caller, 'shop', { Verb: 'restart', Waves });
  await pass(20);
  expect(started).toEqual(['vpn', 'app']);
});

test('a restart that fails leaves no sidecar stopped', async () => {
  await deploy({ vpn, app: { ...app, ...after('vpn', 'service_healthy') } });
  node.executor.startHealth = 'starting';
  node.crashes = ({ serviceName }) => serviceName === 'shop_vpn';
  await expect(compose(runComposeRestart)).rejects.toThrow('vpn has failed');
  await pass(5);
  expect(isStopped(rig.named('app').current.spec)).toBe(false);
});
