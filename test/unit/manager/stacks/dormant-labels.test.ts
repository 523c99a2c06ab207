// Labels that an older release has stored without effect, and labels that the cluster is too old for.
import { expect, test } from 'vitest';

import { runSteps } from '../../../../common/pure/steps.ts';
import { routesOf } from '../../../../common/pure/routes/service-routes.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { ProblemList } from '../../../../manager/reports/problems/problem-list.ts';
import { systemCalendar as calendar } from '../../../../common/platform/calendar.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';

const first = { 'shoal.http.host': 'a.test' };
const second = { 'shoal.http.2.host': 'b.test', 'shoal.http.2.port': '81' };
const site = (labels) => ({ web: { deploy: { labels: { ...first, ...labels } } } });

/** Stores the labels as a release that does not know them. */
async function storedUnchecked(labels) {
  const rig = new ReleasesRig();
  await rig.deploy(site({}));
  const { id, current } = rig.named('web');
  const spec = {
    ...current.spec,
    labels: new Map([...current.spec.labels, ...Object.entries(labels)]),
  };
  rig.fixture.change(admitService(rig.view, { kind: 'restore', id, spec }, { calendar }));
  rig.run();
  return rig;
}

function problemsOf({ view, fixture }) {
  const usual = { hasLeader: true, isReachable: () => true, warnings: [], certificates: [] };
  const sources = { ...usual, view, nowMs: fixture.wallMs, nodeId: 'n1' };
  return runSteps(new ProblemList().compute(sources, { suggests: false })).filter(
    ({ Kind }) => Kind === 'label-dormant',
  );
}

function recreate(rig, services) {
  const Services = requestOf(services).Services.map((one) => ({ ...one, Recreate: true }));
  return rig.deploy(services, { options: { Services } });
}

test.each([
  ['shoal.http.2.host', second],
  ['shoal.http.timeout', { 'shoal.http.timeout': '5m' }],
  ['shoal.http.allow', { 'shoal.http.allow': '10.0.0.0/8' }],
  ['shoal.update.max-errors', { 'shoal.update.max-errors': '5%' }],
  ['shoal.scale.max, shoal.scale.rate', { 'shoal.scale.max': '3', 'shoal.scale.rate': '9' }],
  ['shoal.container.shm-size', { 'shoal.container.shm-size': '1g' }],
  ['shoal.logs.keep', { 'shoal.logs.keep': '30d' }],
  ['shoal.share.ipc', { 'shoal.share.ipc': 'shareable' }],
  ['shoal.backup.replaces', { 'shoal.backup.replaces': 'none' }],
])(
  '%s is named by the plan and the status until the advised command applies it',
  async (name, labels) => {
    const rig = await storedUnchecked(labels);
    const cure = 'run "shoal compose -p shop up -d --no-deps --force-recreate web"';
    const { Plan } = await rig.deploy(site(labels));
    expect(Plan).toMatchObject({ Unchanged: true, Warnings: [{ Service: 'web', NoEffect: true }] });
    expect(Plan.Warnings[0].Message).toContain(`${name} w`);
    expect(Plan.Warnings[0].Message).toContain(cure);
    expect(rig.started).toHaveLength(1);
    expect(problemsOf(rig)).toMatchObject([
      { Cause: expect.stringContaining(name), Remedy: expect.stringContaining(cure) },
    ]);

    const cured = await recreate(rig, site(labels));
    expect(cured.State).toBe('succeeded');
    expect(cured.Plan.Services[0].Changes).toContain(`label ${name.split(',')[0]} takes effect`);
    expect(problemsOf(rig)).toEqual([]);
    expect(await rig.plan(site(labels))).toMatchObject({ Unchanged: true, Warnings: [] });
  },
);

test('a deploy that changes something else warns once, and applies nothing', async () => {
  const rig = await storedUnchecked(second);
  const { Plan } = await rig.deploy({ web: { ...site(second).web, image: 'web:2' } });
  expect(Plan.Warnings).toMatchObject([{ NoEffect: true }]);
  expect(routesOf(rig.named('web').current.spec)).toHaveLength(1);
});

test('the cure checks a value that was stored unchecked', async () => {
  const labels = { 'shoal.http.timeout': 'long' };
  await expect(recreate(await storedUnchecked(labels), site(labels))).rejects.toThrow(
    'must be a duration',
  );
});

test('a service outside a release is cured by two updates', async () => {
  const rig = await storedUnchecked(second);
  const labels = new Map([['shoal.http.2.host', 'c.test']]);
  const spec = { ...rig.named('web').current.spec, name: 'solo', route: undefined, labels };
  rig.fixture.service('solo', { spec });
  const solo = () => problemsOf(rig).filter(({ Subject }) => Subject.Name === 'solo');
  expect(solo()[0].Remedy).toContain(
    'run "shoal service update --label-rm shoal.http.2.host solo", and then "shoal service update --label-add shoal.http.2.host=VALUE solo"',
  );
  for (const next of [[], [['shoal.http.2.host', 'c.test']]]) {
    const { current } = rig.view.service('solo');
    const request = { kind: 'update', ref: 'solo', version: current.version };
    const changed = { ...current.spec, labels: new Map(next) };
    rig.fixture.change(admitService(rig.view, { ...request, spec: changed }, { calendar }));
  }
  expect(solo()).toEqual([]);
  expect(routesOf(rig.view.service('solo').current.spec)).toMatchObject([{ hosts: ['c.test'] }]);
});

test('an unknown label is refused when it is new, and a stored one blocks no release', async () => {
  const typo = { 'shoal.http.auht': 'secret:users' };
  const Message = 'unknown service label "shoal.http.auht": did you mean shoal.http.auth?';
  const rig = await storedUnchecked(typo);
  expect(await rig.plan(site(typo))).toMatchObject({
    Unchanged: true,
    Warnings: [{ Message, NoEffect: true }],
  });
  const web = { ...site(typo).web, image: 'web:2' };
  expect(await rig.deploy({ web })).toMatchObject({ State: 'succeeded' });
  await rig.deploy(site({}));
  expect((await rig.plan({ web })).Errors).toMatchObject([{ Service: 'web', Message }]);
  expect(await rig.rollBack()).toMatchObject({ State: 'succeeded' });
  expect(rig.named('web').current.spec.labels.has('shoal.http.auht')).toBe(true);
});

test('a known label with a misspelt prefix is refused', async () => {
  const { Errors } = await new ReleasesRig().plan(site({ 'shaol.http.allow': '::1' }));
  expect(Errors).toMatchObject([{ Message: expect.stringContaining('mean shoal.http.allow?') }]);
});

test('a new guard with a mistyped route name is refused', async () => {
  const services = site({ 'shoal.http.admn.allow': '10.0.0.0/8' });
  expect((await new ReleasesRig().plan(services)).Errors).toMatchObject([
    { Message: expect.stringContaining('label shoal.http.admn.allow guards no route') },
  ]);
});

test('a label without a check of its own is refused below its level', async () => {
  const services = site({ 'shoal.http.open': 'true' });
  expect((await new ReleasesRig({ level: 7 }).plan(services)).Errors).toMatchObject([
    { Message: expect.stringContaining('label shoal.http.open needs a newer version') },
  ]);
});
