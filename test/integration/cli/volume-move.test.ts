import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

const post = 'POST /shoal/volumes/move';
let daemon: FakeDaemon;

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  const json = { OperationID: 'op', Volumes: ['pg', 'wal'], From: 'a', To: 'b', Replaces: ['wal'] };
  daemon.answer(post, { json });
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const shoal = (line: string) => runShoal(daemon.host, ['volume', 'move', ...line.split(' ')]);
const bodies = () => daemon.seen(post).map(({ body }) => body);

test('a move names the volumes that go along, shows progress, and says how long the stop was', async () => {
  const route = 'GET /shoal/volumes/inspect';
  const Activity = { Text: 'copying, pass 1', DoneBytes: 1024, TotalBytes: 4096 };
  const times = { StoppedAt: '2026-01-01T12:00:00.5Z', EndedAt: '2026-01-01T12:00:01.8Z' };
  daemon.answer(route, () => {
    const State = daemon.seen(route).length === 1 ? 'preparing' : 'done';
    const Operation = { ID: 'op', Kind: 'move', To: 'b', State, ...times };
    return { json: { Name: 'pg', Services: ['db'], Copies: [{ Node: 'a', Activity }], Operation } };
  });
  const { code, out, err } = await shoal('pg b');
  expect({ code, err }).toEqual({
    code: 0,
    err: 'pg: moving to b: copying, pass 1, 1KiB of 4KiB\n',
  });
  expect(out.split('\n')).toEqual([
    'Moving pg, wal from a to b. Services use them together, so they move together.',
    'Moved pg, wal to b. Service db was stopped for 1.3 s and can start there now.',
    'The old data stays on a until "shoal volume prune".',
    '',
  ]);
});

test('--overwrite says what will be lost, and needs --yes without a terminal', async () => {
  const { code, err } = await shoal('pg b --overwrite --detach');
  expect(code).toBe(1);
  expect(err).toContain('The content of volume wal on b will be lost');
  expect(bodies()).toEqual([{ Name: 'pg', Node: 'b', Overwrite: true, DryRun: true }]);

  expect((await shoal('pg b --overwrite --detach --yes')).code).toBe(0);
  expect(bodies().at(-1)).toEqual({ Name: 'pg', Node: 'b', Overwrite: true });
});

test('--cancel takes the place of the node', async () => {
  expect([(await shoal('pg')).code, (await shoal('pg b --cancel')).code]).toEqual([2, 2]);
  const { out } = await shoal('pg --cancel');
  expect(out).toBe('Cancelled the move of pg, wal. The home is still a.\n');
  expect(bodies()).toEqual([{ Name: 'pg', Cancel: true }]);
});
