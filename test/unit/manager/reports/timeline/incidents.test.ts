// How the store keeps crashes, kills and problems. test/sim/incidents.test.ts follows them from the engine.
import { expect, onTestFinished, test } from 'vitest';

import { viewFor } from '../../../../../manager/access/scope/scoped-view.ts';
import { purgeLogs } from '../../../../../manager/logs/rules/purge-logs.ts';
import { marksOf } from '../../../../../manager/reports/usage/history-marks.ts';
import { ProblemRecorder } from '../../../../../manager/reports/notify/problem-recorder.ts';
import {
  incidentsMax,
  surplusIncidents,
} from '../../../../../manager/reports/timeline/incident-bounds.ts';
import {
  IncidentKind,
  newTaskPlacement,
  newTaskRestart,
  newTaskStatus,
  RestartPhase,
  TaskState,
} from '../../../../../proto/gen/objects.ts';
import { reportFacts } from '../../../../../manager/reports/timeline/task-sentences.ts';
import { History } from '../../../../../manager/reports/timeline/history.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';
import { IncidentsRig } from '../../../../lib/manager/incidents-rig.ts';
import { problem } from '../../../../lib/manager/notify-rig.ts';
import { putValue } from '../../../../lib/manager/store-fixture.ts';

const crash = { kind: IncidentKind.incidentCrash, exitCode: 1, cause: 'non-zero exit (1)' };
const kill = { kind: IncidentKind.incidentKill, exitCode: 137, isAtLimit: true };
const lines = (entries) => entries.map(({ Time, Message }) => `${Time.slice(11, 19)} ${Message}`);

function lead(rig, problems = () => []) {
  const clock = new VirtualClock({ wallStartMs: rig.fixture.wallMs });
  const { proposer } = rig;
  const parts = { proposer, clock, newSetId: proposer.newSetId, log: new KeptLog(), problems };
  const stop = new AbortController();
  const ended = new ProblemRecorder(parts, rig.fixture.term).run(stop.signal).catch(String);
  const resign = async () => {
    stop.abort();
    await ended;
  };
  onTestFinished(resign);
  const pass = async (seconds) => {
    await clock.advance(seconds * 1000);
    rig.fixture.wallMs = clock.wallMs();
  };
  return { pass, resign };
}

test("a late report has its true time, whatever the node's clock says, and counts once", async () => {
  const rig = new IncidentsRig();
  rig.advance(600_000);
  await rig.happen('web', { ...kill, agoMs: 300_000 });
  await rig.happen('web', crash);
  await rig.happen('db', { kind: kill.kind });
  expect(lines(rig.entries())).toEqual([
    '00:05:00 task web.1 ran out of memory on n1: the container was killed at its memory limit of 64MiB (exit code 137)',
    '00:10:00 task web.1 failed on n1: non-zero exit (1)',
    '00:10:00 task db.1 ran out of memory on n1: a process in the container was killed when the node had no memory left, and the service has no limit',
  ]);
  expect(rig.entries().map(({ ExitCode }) => ExitCode)).toEqual([137, 1, undefined]);
  expect(marksOf(rig.entries()).map(({ Kind }) => Kind)).toEqual(['kill', 'crash', 'kill']);
  expect(marksOf(rig.entries(), 'n2')).toEqual([]);

  const scope = { stacks: ['shop'], grants: [] };
  const own = rig.entries({ scope }, viewFor(rig.view, { scope }));
  expect(own.map(({ Service }) => Service)).toEqual(['web', 'web']);
});

test('a stop is no wait for a restart', () => {
  const rig = new IncidentsRig();
  const value = newTaskStatus({
    state: TaskState.running,
    error: 'stopped on request',
    errorCode: 'reboot',
    restart: newTaskRestart({ phase: RestartPhase.restartWaiting }),
  });
  const placement = newTaskPlacement({ nodeId: 'n1', placedAtMs: 1 });
  rig.fixture.task('stopped', { serviceId: 'web', placement });
  const revision = rig.fixture.change({
    ops: [putValue('stopped', { kind: 'taskStatus', value })],
  });
  const record = { line: { revision }, rows: [{ id: 'stopped' }] };
  expect(reportFacts(new History(rig.view, []), record)).toMatchObject([
    { code: 'task-stopped', text: 'was stopped' },
  ]);
});

test('a loop keeps its first three crashes, and counts the others by the hour', async () => {
  const rig = new IncidentsRig();
  for (let minute = 0; minute < 100; minute += 1) {
    await rig.happen('web', minute === 50 ? { ...crash, exitCode: 2, cause: 'other' } : crash);
    rig.advance(60_000);
  }
  expect(lines(rig.entries())).toEqual([
    '00:00:00 task web.1 failed on n1: non-zero exit (1)',
    '00:01:00 task web.1 failed on n1: non-zero exit (1)',
    '00:02:00 task web.1 failed on n1: non-zero exit (1)',
    '00:03:00 service web failed 60 more times on n1 until 2026-01-01T01:03:00Z: non-zero exit (1)',
    '00:50:00 task web.1 failed on n1: other',
    '01:04:00 service web failed 36 more times on n1 until 2026-01-01T01:39:00Z: non-zero exit (1)',
  ]);
  expect(rig.entries({ sinceMs: rig.fixture.wallMs - 120_000 })).toMatchObject([{ Count: 36 }]);
});

test("a flood of crashes pushes out only its own service's oldest", async () => {
  const rig = new IncidentsRig();
  await rig.happen('db', crash);
  await rig.happen('web', kill);
  for (let count = 0; count < incidentsMax + 150; count += 1) {
    rig.advance(1000);
    await rig.happen('web', { ...crash, cause: `crash ${count}` });
  }
  await lead(rig).pass(30);
  expect(rig.entries()).toHaveLength(incidentsMax + 1);
  expect(rig.entries().slice(0, 3)).toMatchObject([
    { Service: 'db' },
    { Code: 'task-out-of-memory' },
    { Message: expect.stringContaining('crash 151') },
  ]);
});

test('a problem begins and ends once across leaders, and a glimpse of one is left out', async () => {
  const rig = new IncidentsRig();
  let problems = [problem('node-down', 'n1')];
  const first = lead(rig, () => problems);
  await first.pass(60);
  await first.resign();
  const second = lead(rig, () => problems);
  await second.pass(60);
  problems = [problem('service-down', 'web')];
  await second.pass(10);
  problems = [];
  await second.pass(50);
  problems = [problem('node-down', 'n1', 'again')];
  await second.pass(10);
  problems = [problem('node-down', 'n1', 'a later cause')];
  await second.pass(10);
  expect(lines(rig.entries())).toEqual([
    '00:00:00 problem node-down of node n1 began: n1 is in trouble',
    '00:02:05 problem node-down of node n1 ended',
    '00:03:05 problem node-down of node n1 began: again',
  ]);
  expect(rig.entries()[1]).toMatchObject({
    Code: 'problem-ended',
    Problem: { Kind: 'node-down', Subject: problems[0].Subject },
  });
});

test('an end or a return right after the last change has its own time', async () => {
  const rig = new IncidentsRig();
  let problems = [];
  const { pass } = lead(rig, () => problems);
  await pass(60);
  for (let round = 0; round < 4; round += 1) {
    const Since = new Date(rig.fixture.wallMs).toISOString();
    problems = round % 2 === 0 ? [{ ...problem('service-down', 'web', 'drained'), Since }] : [];
    await pass(20);
  }
  expect(lines(rig.entries())).toEqual([
    '00:01:00 problem service-down of service web began: drained',
    '00:01:25 problem service-down of service web ended',
    '00:01:40 problem service-down of service web began: drained',
    '00:02:05 problem service-down of service web ended',
  ]);
});

test("a stack token reads no incident from before its stack's purge", async () => {
  const rig = new IncidentsRig();
  const scope = { stacks: ['shop'], grants: [] };
  rig.advance(60_000);
  await rig.happen('web', kill);
  rig.fixture.change(purgeLogs(rig.view, 'shop'));
  await rig.happen('web', { ...crash, exitCode: 2, agoMs: 30_000 });
  await rig.happen('web', crash);
  expect(rig.entries()).toHaveLength(3);
  expect(rig.entries({ scope }, viewFor(rig.view, { scope }))).toMatchObject([{ ExitCode: 1 }]);
});

test('the bound leaves the newest record of a task that can still repeat it', async () => {
  const rig = new IncidentsRig();
  const placement = newTaskPlacement({ nodeId: 'n1' });
  rig.fixture.task('quiet', { serviceId: 'web', slot: 2, placement });
  await rig.happen('quiet', crash);
  for (let count = 0; count <= incidentsMax; count += 1) {
    rig.advance(1000);
    await rig.happen('web', { ...crash, cause: `crash ${count}` });
  }
  expect(surplusIncidents(rig.view).map(({ id }) => id)).toEqual(['web.1']);
});
