// Plants a password in each kind of a task's output, and searches every outlet for it.
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

import { healthNote } from '../../../common/pure/docker/health-note.ts';
import { runSteps } from '../../../common/pure/steps.ts';
import { clusterEvents } from '../../../manager/controlapi/events/cluster-events.ts';
import { taskView } from '../../../manager/controlapi/tasks/task-view.ts';
import { planReports } from '../../../manager/agents/dispatcher/status-reports.ts';
import { beginOperation } from '../../../manager/volumes/rules/changes.ts';
import { problemSamples } from '../../../manager/reports/metrics/problem-samples.ts';
import { ProblemList } from '../../../manager/reports/problems/problem-list.ts';
import { responseFor } from '../../../node/httpapi/access/hidden-values.ts';
import {
  newReleaseFault,
  newTaskStatus,
  ReleaseState,
  TaskState,
  VolumeOperationKind,
} from '../../../proto/gen/objects.ts';
import { commandError, loadOutcome } from '../../../worker/backups/command-error.ts';
import { HomesRig } from '../../lib/manager/homes-rig.ts';
import { NotifyRig } from '../../lib/manager/notify-rig.ts';
import { errorWithOutput, storedError } from '../../../manager/backups/rules/command-output.ts';

const output = 'swordfish: "a\\"; swordfish\r\n\tswordfish\u2028swordfish) \\';
const note = healthNote(1, output);
const commandErrors = [
  commandError('backup', 1, output).message,
  ...[
    loadOutcome('exited with code 3\nswordfish!'),
    'did not read the whole dump',
    'ended early',
    'reported',
  ].map((outcome) => commandError('load', outcome, output).message),
  // As a node of 0.3.0 words it.
  `the backup command exited with code 2: ${output}`,
];
const texts = [note, ...commandErrors, `expanding env failed: ${output}`];

const json = (value) => JSON.stringify(value, (_, one) => (one instanceof Map ? [...one] : one));

/** A cluster with an unhealthy task, and a volume whose operation has failed for each error of a command. */
function plantedCluster() {
  const rig = new HomesRig();
  for (const [at, error] of commandErrors.entries()) {
    rig.create(`db${at}`, { mounts: [`data${at}`] });
    const operation = { id: `o${at}`, kind: VolumeOperationKind.operationRestore };
    rig.fixture.change({ ops: beginOperation([rig.volume(`data${at}`)], operation) });
    rig.failOperation(`node n1: ${error}`, `data${at}`);
  }
  rig.create('web', { mounts: [] });
  const { id, nodeId } = rig.live('web');
  const watcher = rig.fixture.store.watch(undefined, () => undefined);
  const status = newTaskStatus({
    state: TaskState.failed,
    message: `started; ${note}`,
    error: 'dockerexec: unhealthy container',
  });
  const texts = { message: 'started', output: note, notice: '' };
  const report = () => planReports(rig.view, nodeId, [{ taskId: id, status, texts }]).ops;
  rig.fixture.change({ ops: report() });
  const events = watcher.take().events.flatMap((event) => clusterEvents(event, 0));
  rig.run();
  const { view, wallMs: nowMs } = rig.fixture;
  const sources = {
    view,
    nowMs,
    hasLeader: true,
    isReachable: () => true,
    nodeId,
    warnings: [],
    certificates: [],
  };
  const problems = runSteps(new ProblemList().compute(sources, { suggests: false }));
  return { rig, task: view.task(id), events, problems, report };
}

async function webhookBodies(problems) {
  const rig = new NotifyRig();
  for (const Type of ['json', 'slack', 'ntfy']) await rig.add(Type, { Type });
  rig.problems = problems;
  await rig.pass(200);
  for (const cause of texts)
    rig.release({
      state: ReleaseState.releaseFailed,
      failure: newReleaseFault({ service: 'web', cause }),
    });
  rig.problems = [];
  await rig.pass(200);
  return rig.requests.map(({ body }) => body).join('\n');
}

function daemonLog() {
  const script = `
    import { processLog } from '${new URL('../../../common/platform/log.ts', import.meta.url).href}';
    const log = processLog('info', { part: 'backups' });
    for (const text of ${json(texts)})
      log.at('warn', 'failed', { text, error: new Error('outer', { cause: new Error(text) }) });`;
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
    encoding: 'utf8',
  });
  return json(
    stderr
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)),
  );
}

test('only the roles that read logs get the output', async () => {
  const { rig, task, events, problems } = plantedCluster();
  const { status } = taskView(task, rig.view);
  expect(status).toMatchObject({ message: `started; ${note}`, output: note });
  for (const text of [note, ...commandErrors])
    expect(problems).toContainEqual(
      expect.objectContaining({ Cause: expect.stringContaining(text), Output: text }),
    );
  const body = json([status, problems, rig.explain('web'), rig.problems(), texts]);
  const reader = responseFor('read-only', { body }).body;
  for (const text of [note, ...commandErrors]) expect(reader).toContain(json(text));
  expect(reader).toContain('expanding env failed (the details need the operator role)');

  const monitor = json(JSON.parse(responseFor('monitor', { body }).body));
  for (const outlet of [monitor, await webhookBodies(problems), daemonLog()]) {
    for (const text of texts) expect(outlet).toContain(text.split(':')[0]);
    expect(outlet).not.toContain('swordfish');
  }
  for (const outlet of [json(events), json([...problemSamples(rig.view, problems)])]) {
    expect(outlet).toContain('web');
    expect(outlet).not.toContain('swordfish');
  }
});

test("a task's output is stored apart, and a repeated report once", () => {
  const { rig, task, report } = plantedCluster();
  expect(task).toMatchObject({ message: 'started', output: note });
  expect(report()).toEqual([]);
  expect(rig.volume('data0').operation.errorCode).toBe('failed');
});

test("a command's output is found in a stored error, which has no fields", () => {
  for (const text of commandErrors.map((one) => `node n1: ${one}`)) {
    const stored = storedError({ message: text });
    expect(stored.output).toBe(output);
    expect(errorWithOutput(stored)).toBe(text);
  }
});

test("a command's output is found by its length, whatever precedes it", () => {
  const { fields } = commandError('backup', 1, output);
  const stored = storedError({ message: `other: words: ${output}`, fields });
  expect(stored).toEqual({ error: 'other: words', output });
});

test('no output escapes from a sentence that is truncated, wrapped or quoted', () => {
  const truncated = texts.flatMap((text) => Array.from(text, (_, at) => text.slice(0, at + 1)));
  const body = json(truncated.map((text) => [text, `again (${text}…); ${text}`, json({ text })]));
  const shown = JSON.parse(responseFor('monitor', { body }).body);
  expect(shown.flat()).toHaveLength(truncated.length * 3);
  expect(json(shown)).not.toContain('sw');
});
