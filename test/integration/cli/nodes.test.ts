/** Shows what the real command sends and prints for `node update`, `promote`, `demote`, `rm` and `ps`. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { serviceJson, taskJson } from '../../lib/cli/cli-objects.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

let daemon: FakeDaemon;

const Spec = { Name: 'named', Role: 'worker', Availability: 'active', Labels: { a: '1', b: '2' } };
const box = { ID: 'n1', Version: { Index: 7 }, Spec, Description: { Hostname: 'box' } };

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  daemon.answer('GET /nodes/box', { json: box }).answer('POST /nodes/n1/update', { text: '' });
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const shoal = (line: string) => runShoal(daemon.host, line.split(' '));
const updates = () => daemon.seen('POST /nodes/n1/update');

test('update changes only what its flags name, and retries after a concurrent change', async () => {
  const late = { status: 500, code: 'outOfSequence', json: { message: 'update out of sequence' } };
  daemon.answer('POST /nodes/n1/update', () => (updates().length === 1 ? late : { text: '' }));
  const line = 'node update --availability drain --label-add c=x=y --label-rm a box';
  expect(await shoal(line)).toEqual({ code: 0, out: 'box\n', err: '' });
  expect(updates()).toHaveLength(2);
  expect(updates()[1].query).toEqual({ version: '7' });
  expect(updates()[1].body).toEqual({
    ...Spec,
    Availability: 'drain',
    Labels: { b: '2', c: 'x=y' },
  });
});

test.each([
  ['node update box', 2, 'nothing to change'],
  ['node update --label-add =1 box', 2, 'has no key'],
  ['node update --label-rm constructor box', 1, 'node box has no label "constructor"'],
])('%s changes nothing', async (line, code, text) => {
  expect(await shoal(line)).toEqual({ code, out: '', err: expect.stringContaining(text) });
  expect(updates()).toEqual([]);
});

test('promote continues after a refusal, and demote leaves a worker alone', async () => {
  expect(await shoal('node promote gone box')).toEqual({
    code: 1,
    out: 'Node box promoted to a manager in the swarm.\n',
    err: expect.stringMatching(/^gone: Error response from daemon/),
  });
  expect((await shoal('node demote box')).out).toBe('Node box is already a worker.\n');
  daemon.answer('GET /nodes/box', { json: { ...box, Spec: { ...Spec, Role: 'manager' } } });
  expect((await shoal('node demote box')).out).toBe('Manager box demoted in the swarm.\n');
  expect(updates().map(({ body }) => body)).toEqual([{ ...Spec, Role: 'manager' }, Spec]);
});

test('rm forces only when it is told to', async () => {
  daemon.answer('DELETE /nodes/box', { text: '' });
  await shoal('node rm box');
  expect(await shoal('node rm -f box')).toEqual({ code: 0, out: 'box\n', err: '' });
  expect(daemon.requests.map(({ query }) => query)).toEqual([{}, { force: 'true' }]);
});

test('ps lists the tasks of this node by default, and names a node that does not exist', async () => {
  daemon
    .answer('GET /info', { json: { Swarm: { NodeID: 'n1' } } })
    .answer('GET /nodes/n1', { json: box })
    .answer('GET /nodes', { json: [box] })
    .answer('GET /services', { json: [serviceJson({ id: 's1', name: 'web' })] })
    .answer('GET /tasks', {
      json: [{ ...taskJson({ id: 't1', slot: 1 }), ServiceID: 's1', NodeID: 'n1' }],
    });
  expect((await shoal('node ps -f desired-state=running')).out).toMatch(/^t1 +web\.1 +\S+ +box /m);
  expect(JSON.parse(daemon.seen('GET /tasks')[0].query.filters)).toEqual({
    'desired-state': { running: true },
    node: { n1: true },
  });
  expect(await shoal('node ps -q gone box')).toEqual({
    code: 1,
    out: 't1\n',
    err: 'no such node: gone\n',
  });
});
