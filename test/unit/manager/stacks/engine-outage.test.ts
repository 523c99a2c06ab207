import { expect, test } from 'vitest';
import { endpointSetOf } from '../../../../manager/agents/dispatcher/endpoint-set.ts';
import { routeSummary } from '../../../../manager/routes/route-views.ts';
import { serviceCondition } from '../../../../manager/stacks/release/rules/current-condition.ts';
import { explainService } from '../../../../manager/reports/explain/explain-service.ts';
import { nodeFindings } from '../../../../manager/reports/problems/nodes.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const labels = { 'shoal.http.host': 'shop.test', 'shoal.http.port': '80' };
const services = { web: { restart: 'always', deploy: { labels } } };
const doubt = 'may have stopped: the Docker Engine of n1 does not answer';

async function withoutEngine(project = services) {
  const rig = new ReleasesRig();
  await rig.deploy(project);
  rig.nodeDescription('n1', { engineAvailable: false });
  rig.run(1000);
  return rig;
}

function remedyOf({ view, fixture }) {
  return nodeFindings({ view, nowMs: fixture.wallMs, warnings: [] })[0].remedy;
}

test('reports do not count a task without its engine, which keeps its traffic', async () => {
  const rig = await withoutEngine();
  const { view } = rig;
  const web = rig.named('web');
  const nowMs = rig.fixture.wallMs;
  expect(serviceCondition(view, web, nowMs)).toMatchObject({ Cause: 'node-down', Working: 0 });
  expect(explainService(view, web, nowMs)).toMatchObject({
    Summary: 'shop_web is blocked: 0 of 1 task running',
    Waiting: [{ Message: doubt }],
  });
  expect(routeSummary({ view, whole: view }, web, web.current.spec.route)).toMatchObject({
    Tasks: 0,
    Problems: [`a task ${doubt}`],
  });
  expect(endpointSetOf(view, web.id, view.revision).endpoints).toHaveLength(1);
});

test('a deploy without changes waits for the engine, and replaces nothing', async () => {
  const rig = await withoutEngine();
  const { Plan, Release } = await rig.start(services);
  expect(JSON.stringify(Plan.Warnings)).toContain(doubt);
  rig.run(20_000);
  expect((await rig.status(Release)).State).toBe('running');
  rig.nodeDescription('n1', { engineAvailable: true });
  rig.run(15_000);
  expect((await rig.status(Release)).State).toBe('succeeded');
  expect(rig.started).toEqual(['web web:1']);
});

test('a release of another service warns, and is not rolled back', async () => {
  const rig = await withoutEngine();
  const { Plan, State } = await rig.deploy({ ...services, cache: {} });
  expect(JSON.stringify(Plan.Warnings)).toContain(doubt);
  expect(State).toBe('succeeded');
});

test('a job waits for a dependency that may have died with its engine', async () => {
  const rig = await withoutEngine();
  const { Release } = await rig.start({
    ...services,
    migrate: { image: 'migrate:done', depends_on: { web: { condition: 'service_started' } } },
    app: { depends_on: { migrate: { condition: 'service_completed_successfully' } } },
  });
  rig.run(20_000);
  expect((await rig.status(Release)).Services[0].Message).toContain(doubt);
  expect(rig.started).toEqual(['web web:1']);
  rig.nodeDescription('n1', { engineAvailable: true });
  rig.run(15_000);
  expect(rig.started).toContain('migrate migrate:done');
});

test('the failure of a job names a dependency whose engine has died under it', async () => {
  const rig = new ReleasesRig();
  rig.onReport = () => {
    if (rig.started.length === 2) rig.nodeDescription('n1', { engineAvailable: false });
  };
  const { Failure } = await rig.deploy({
    ...services,
    migrate: { image: 'migrate:crash', depends_on: { web: { condition: 'service_started' } } },
    app: { depends_on: { migrate: { condition: 'service_completed_successfully' } } },
  });
  expect(Failure.Cause).toMatch(new RegExp(`^migrate failed: shop_web ${doubt}; .*code 1$`));
});

test.each(['always', 'no', undefined])(
  'a drain moves a task with restart %s although its node reports nothing',
  async (restart) => {
    const rig = await withoutEngine({ web: { ...services.web, restart } });
    expect(remedyOf(rig)).toMatch(/after 5 minutes .* "shoal node drain n1"/);
    rig.playsNodes = false;
    rig.nodeSpec('n1', { availability: NodeAvailability.drain });
    rig.run(62_000);
    const wanted = [...rig.view.tasks()].filter((task) => task.desiredState === TaskState.running);
    expect(wanted.map(({ nodeId }) => nodeId)).toEqual(['n2']);
  },
);

test('no drain is suggested when no other node takes tasks', async () => {
  const rig = await withoutEngine();
  rig.nodeSpec('n2', { availability: NodeAvailability.pause });
  expect(remedyOf(rig)).not.toContain('drain');
});

test('a placement group starts elsewhere if the engine of its planned node has died', async () => {
  const rig = new ReleasesRig();
  const started = await rig.start({ web: {}, sidecar: { network_mode: 'service:web' } });
  expect(JSON.stringify(started.Plan)).toContain('"n1"');
  rig.nodeDescription('n1', { engineAvailable: false });
  rig.run(30_000);
  expect([...rig.view.tasks()].map(({ nodeId }) => nodeId)).toEqual(['n2', 'n2']);
});
