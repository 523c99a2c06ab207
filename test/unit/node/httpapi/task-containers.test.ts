import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { LogFrames } from '../../../../common/pure/logs/log-frames.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { awaitSignal } from '../../../../common/run/await-signal.ts';
import { recordAccess } from '../../../../node/httpapi/containers/access-record.ts';
import { withErrorInBand } from '../../../../node/httpapi/containers/output.ts';
import { enginePath, requireOwnTask } from '../../../../node/httpapi/containers/own-task.ts';
import { resolveTask } from '../../../../node/httpapi/containers/resolve.ts';
import { relayedHeaders } from '../../../../node/httpapi/containers/response-headers.ts';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const { signal } = new AbortController();
const [own, plain, foreign, ownExec, plainExec, gone] = ['a', 'b', 'c', 'd', 'e', 'f'].map(
  (digit) => digit.repeat(64),
);
const labelled = (nodeId) => ({
  Config: { Labels: { [taskLabels.nodeId]: nodeId, [taskLabels.taskId]: 't1' } },
});
const objects = {
  [`/v1.41/containers/${own}/json`]: labelled('n1'),
  [`/v1.41/containers/${foreign}/json`]: labelled('other'),
  [`/v1.41/containers/${plain}/json`]: { Config: { Labels: null } },
  [`/v1.41/exec/${ownExec}/json`]: { ContainerID: own },
  [`/v1.41/exec/${plainExec}/json`]: { ContainerID: plain },
};
const engine = {
  apiVersion: () => '1.41',
  request: ({ path }) =>
    Promise.resolve({
      status: path in objects ? 200 : 404,
      body: Buffer.from(JSON.stringify(objects[path] ?? {})),
    }),
};

test.for([
  ['its task', 'kill', own, 't1', 'allowed'],
  ['an exec in its task', 'execStart', ownExec, 't1', 'allowed'],
  ["another task's container", 'kill', own, 't2', 'permissionDenied'],
  ['a plain container', 'logs', plain, 't1', 'permissionDenied'],
  ['a task of another swarm', 'logs', foreign, 't1', 'permissionDenied'],
  ['an exec in a plain container', 'execStart', plainExec, 't1', 'permissionDenied'],
  ['a removed container', 'logs', gone, 't1', 'notFound'],
  ['a path as the id', 'inspect', `../containers/${own}`, 't1', 'invalidArgument'],
])('a node checks a request for %s', async ([, operation, id, taskId, expected]) => {
  const checked = requireOwnTask(engine, { operation, id, taskId, nodeId: 'n1' }, signal);
  expect(
    await checked.then(
      () => 'allowed',
      (error: unknown) => (error as ShoalError).code,
    ),
  ).toBe(expected);
});

test("a node builds the engine's path itself, in a version that its engine has", () => {
  const path = (apiVersion, query = '') =>
    enginePath({ operation: 'top', id: 'x', apiVersion, query }, '1.41');
  expect([path('1.50'), path('1.30'), path('1.41/images'), path('', 'a=b c\r\n')]).toEqual([
    '/v1.41/containers/x/top',
    '/v1.30/containers/x/top',
    '/containers/x/top',
    '/v1.41/containers/x/top?a=b+c%0D%0A',
  ]);
});

test("a manager passes on only the headers of an engine from a node's response", () => {
  const relayed = (headers) => Object.fromEntries(relayedHeaders(new Map(Object.entries(headers))));
  const archive = { 'content-type': 'application/x-tar', 'x-docker-container-path-stat': 'e30=' };
  const noSniffing = { 'x-content-type-options': 'nosniff' };
  expect(relayed(archive)).toEqual({ ...archive, ...noSniffing });
  expect(
    relayed({
      'content-type': 'text/plain; charset=utf-8, text/html',
      'set-cookie': 'a=b',
      location: '/swarm/unlockkey',
      server: 'a\r\nb: c',
    }),
  ).toEqual({ 'content-type': 'application/octet-stream', ...noSniffing });
});

async function* cutOutput() {
  yield await Promise.resolve(Uint8Array.of(1, 0, 0, 0, 0, 0));
  yield Uint8Array.of(0, 1, 65, 1, 0, 0, 0, 0, 0, 0, 9, 66);
  throw new ShoalError('unavailable', 'node lost');
}

test('output that is cut inside a frame ends with an error frame', async () => {
  const bytes = Buffer.concat(await Array.fromAsync(withErrorInBand(cutOutput(), false)));
  const frames = new LogFrames(100).push(bytes);
  expect(frames.map((frame) => `${frame.source} ${Buffer.from(frame.bytes).toString()}`)).toEqual([
    'stdout A',
    'failure node lost',
  ]);
});

test.for([
  [{ Cmd: ['psql', '-p', 'secret'] }, 'psql'],
  [{ cmd: 'mysql -psecret' }, 'mysql'],
  [{ Cmd: ['TOKEN=secret', 'run'] }, 'TOKEN'],
  [{ Cmd: ['\u001B[2J'] }, '?[2J'],
  [{}, '(no program)'],
])('without a leader, the exec %j goes ahead and is logged as %s', async ([options, program]) => {
  const log = new KeptLog();
  const containers = {
    recordAccess: () => Promise.reject(new ShoalError('lostQuorum', 'no leader')),
  };
  const parts = { clock: new NodeClock(), log, control: { cluster: () => ({ containers }) } };
  const body = Buffer.from(JSON.stringify(options));
  await recordAccess(
    parts,
    { request: {}, context: {}, caller: {} },
    { operation: 'execCreate', container: { name: 'web.1' }, body },
  );
  expect(log.lines).toMatchObject([{ fields: { access: `exec in web.1: ${program as string}` } }]);
});

test("a request for another node's task fails if the manager's own engine hangs", async () => {
  const clock = new VirtualClock();
  const containers = { find: () => ({ nodeId: 'n2', fullName: 'web.1.t1', containerId: own }) };
  const facts = () => ({ controlAvailable: true, nodeId: 'n1' });
  const hanging = {
    ...engine,
    request: (_, inner) => awaitSignal(new Promise(() => undefined), inner),
  };
  const parts = { clock, engine: hanging, control: { facts, cluster: () => ({ containers }) } };
  const call = { params: { id: 'web.1' }, request: { signal }, caller: { role: 'admin' } };
  const outcome = resolveTask(parts, call, 'kill').catch((error: unknown) => error);
  await clock.advance(limits.streamOpenMs);
  expect(await Promise.race([outcome, sleep(100, 'waits')])).toMatchObject({
    code: 'engineUnavailable',
  });
});
