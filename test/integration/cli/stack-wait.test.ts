/** Shows how the real `shoal stack wait` finds and reports a release, and which messages name it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal, startShoal } from './lib/run.ts';

let daemon: FakeDaemon;
let file: string;

const statusRoute = 'GET /shoal/stacks/shop/releases/2';
const releaseRoute = 'POST /shoal/stacks/shop/releases';
const lists = { Services: [], Creates: [], Questions: [], Errors: [], Warnings: [] };
const plan = { Stack: 'shop', Basis: 'b1', Unchanged: false, ...lists };
const running = { Number: 2, State: 'running', Actor: 'ci', StartedAt: '2026-01-01T00:00:00Z' };
const ended = (State) => ({
  ...running,
  State,
  EndedAt: '2026-01-01T00:00:04Z',
  Failure: State === 'succeeded' ? undefined : { Cause: 'web failed', TaskIDs: [] },
});
const Services = [{ Name: 'web', Changed: true, State: 'ready', Message: '' }];

function answerRelease(Release) {
  daemon
    .answer('GET /shoal/stacks/shop', { json: { Services, PathClasses: {}, Volumes: [], Release } })
    .answer(statusRoute, { json: { ...Release, Services } });
}

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  daemon
    .answer('GET /shoal/cluster', { json: { ID: 'c1', Name: 'live' } })
    .answer('POST /shoal/stacks/shop/plan', { json: plan })
    .answer(releaseRoute, { json: { Plan: plan, Release: 2 } });
  answerRelease(running);
  file = join(daemon.folder, 'compose.yaml');
  writeFileSync(file, 'name: shop\nservices: { web: { image: web } }\n');
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const shoal = (line: string) => runShoal(daemon.host, line.split(' '));

test("follows the release of the project's stack to its end", async () => {
  daemon.answer(statusRoute, () => ({
    json: { ...(daemon.seen(statusRoute).length < 3 ? running : ended('succeeded')), Services },
  }));
  expect(await shoal(`stack wait -f ${file}`)).toEqual({
    code: 0,
    out: 'release 2 of shop succeeded in 4.0 s\n',
    err: expect.stringMatching(
      /^On the cluster live: following release 2 of shop, started .* ago by ci\nweb: ready\n$/,
    ),
  });
});

test.each([
  ['succeeded', 0],
  ['failed', 1],
  ['rolled-back', 3],
  ['rollback-failed', 4],
])('reports a last release that is %s with exit code %i', async (Outcome, code) => {
  answerRelease(ended(Outcome));
  const result = await shoal('stack wait shop --json');
  expect(result).toMatchObject({ code, err: expect.stringMatching(/no release is in progress/) });
  expect(JSON.parse(result.out)).toMatchObject({ Stack: 'shop', Release: 2, Outcome });
});

test.each([
  ['shop', 1, 'the stack shop has no release'],
  ['gone', 1, 'no such stack: gone'],
  ['shop -p gone', 2, 'give only one'],
])('refuses %s', async (words, code, text) => {
  answerRelease(undefined);
  daemon.answer('GET /shoal/stacks/gone', { status: 404, json: { message: 'not found' } });
  expect(await shoal(`stack wait ${words}`)).toEqual({
    code,
    out: '',
    err: expect.stringContaining(text),
  });
});

test('reports no release of another cluster than the project names', async () => {
  writeFileSync(
    file,
    'name: shop\nx-shoal: { cluster: staging }\nservices: { web: { image: web } }\n',
  );
  expect(await shoal(`stack wait -f ${file}`)).toMatchObject({
    code: 1,
    err: expect.stringContaining('the project is for the cluster staging'),
  });
});

const advice = expect.stringContaining('"shoal stack wait shop"');

test('a detached deploy names it, and keeps its verdict', async () => {
  const { code, out, err } = await shoal(`deploy -f ${file} --detach --json`);
  expect([code, JSON.parse(out).Message, err]).toEqual([
    0,
    'release 2 of shop has started',
    advice,
  ]);
});

test('a deploy names it if the response to its start is lost', async () => {
  daemon.answer(releaseRoute, { status: 504, json: { message: 'timeout' } });
  expect(await shoal(`deploy -f ${file}`)).toMatchObject({ code: 1, err: advice });
});

test.each([releaseRoute, statusRoute])('a deploy names it at Ctrl-C during %s', async (route) => {
  daemon.answer(route, { pieces: [], endless: true });
  const { child, outcome } = startShoal(daemon.host, ['deploy', '-f', file]);
  await expect.poll(() => daemon.seen(route), { timeout: 30_000 }).not.toEqual([]);
  child.kill('SIGINT');
  expect(await outcome).toMatchObject({ code: 130, err: advice });
});
