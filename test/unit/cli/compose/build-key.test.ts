import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, onTestFinished, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { BaseImages } from '../../../../cli/commands/images/build/base-images.ts';
import { cloneAdvice, readInputs } from '../../../../cli/commands/images/build/build-inputs.ts';
import { TriggerWatch } from '../../../../cli/commands/images/build/trigger-watch.ts';
import { projectDisk as disk } from '../../../../cli/commands/stacks/platform/project-disk.ts';
import { readRecipes } from '../../../../cli/compose/build/recipes.ts';
import { dockerHost } from '../../../../cli/platform/docker-host.ts';

const { signal } = new AbortController();
const files = `mkdir -p more app/src app/logs app/.git; cd app; echo a >src/a; ln -s a src/link; pwd >.git/index
  printf 'logs\\n!**/*.keep' >.dockerignore; printf 'ARG B=base\\nFROM $B\\nCOPY --from=tool a b\\nCOPY src *.json /\\n' >Dockerfile`;

/** Reads a new clone after running `sh` in its context. */
async function clone({
  sh = '',
  line = '',
  stack = 'shop',
  moved = '',
  token = 'a',
  umask = '022',
  ...keys
} = {}) {
  const cwd = mkdtempSync(`${tmpdir()}/shoal-key-`);
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execFileSync(
    'sh',
    ['-ec', `umask ${umask}; ${files}; printf %s "$0" >>Dockerfile; ${sh}`, line],
    { cwd },
  );
  const build = {
    context: `${cwd}/app`,
    additional_contexts: { more: `${cwd}/more` },
    secrets: [{ source: 's' }],
    ...keys,
  };
  const project = { model: { services: {}, secrets: { s: { content: token } } } };
  const { recipes } = readRecipes(project, [{ service: 'web', tag: 'web', build }], disk);
  const find = async (image) =>
    image === 'gone' ? { failure: 'denied' } : { identity: `${image} ${image === moved}` };
  const own = { ...disk, umask: () => Number.parseInt(umask, 8) };
  const parts = { stack, disk: own, docker: dockerHost({}), recipes, bases: { find } };
  return {
    ...(await readInputs(parts, recipes[0], signal)),
    advice: () => cloneAdvice(parts, recipes[0]),
  };
}

describe("a build's key", () => {
  test.each([
    { sh: 'touch -t 200101010000 src/a', umask: '002' },
    { umask: '077' },
    { sh: 'echo >logs/today' },
    { token: 'b' },
    { pull: true, cache_to: ['type=gha'] },
  ])('is the same in another clone with %j', async (change) => {
    expect((await clone(change)).hashes).toContain((await clone()).hashes[0]);
  });

  test.each([
    { sh: 'echo b >src/a' },
    { sh: 'mv src/a src/b' },
    { sh: 'chmod +x src/a' },
    { sh: 'chmod g+w src/a' },
    { sh: 'chmod -R g+w .' },
    { sh: 'chmod g-w src/a', umask: '002' },
    { sh: 'chmod u-w src/a' },
    { sh: 'chmod 600 src/a' },
    { sh: 'chmod 666 src/a' },
    { sh: 'chmod 777 src' },
    { sh: 'chmod u+s src/a' },
    { sh: 'ln -sf b src/link' },
    { sh: 'mkdir src/empty' },
    { sh: 'head -c 2000000 /dev/zero >large' },
    { sh: 'echo >logs/a.keep' },
    { sh: 'echo >../more/a' },
    { line: 'USER 1' },
    { stack: 'other' },
    { moved: 'base' },
    { moved: 'tool' },
    { args: { A: '1' } },
    { labels: { a: '1' } },
    { target: 'one' },
    { platforms: ['linux/arm64'] },
  ])('changes with %j', async (change) => {
    const { hashes } = await clone(change);
    expect(hashes).toHaveLength(1);
    expect(hashes).not.toEqual((await clone()).hashes);
  });

  test('of unreadable files does not serve a clone that has repaired them', async () => {
    expect((await clone()).hashes).not.toContain((await clone({ umask: '077' })).hashes.at(-1));
  });

  test.each([
    'COPY . .',
    'copy ["./.git/HEAD", "/"]',
    'ADD .g?t* /',
    'COPY $A /',
    'RUN --mount=target=/s make',
  ])('covers .git with %s, and the user is told', async (line) => {
    const { hashes, advice } = await clone({ line });
    expect(hashes).not.toEqual((await clone({ line })).hashes);
    expect(advice()).toMatch(/differ: \.git\. .*\.dockerignore$/);
  });

  test.each([
    [{ context: 'https://git.invalid/a.git' }, 'remote'],
    [{ additional_contexts: { a: 'https://git.invalid/a.git' } }, 'not a local directory'],
    [{ no_cache: true }, 'no_cache'],
    [{ args: { B: 'gone' } }, 'gone cannot be looked up (denied)'],
    [{ line: 'ADD https://a.invalid/a /' }, 'URL'],
    [{ line: 'ARG U\nADD $U /', args: { U: 'https://a.invalid' } }, 'URL'],
    [{ line: 'FROM a:$BUILDARCH' }, 'expand'],
    [{ sh: 'truncate -s 3G data' }, '.dockerignore does not name'],
  ])('is unknown with %j', async (change, why) => {
    expect(await clone(change)).toMatchObject({
      hashes: [],
      unknown: expect.stringContaining(why),
    });
  });

  test.each([
    'ADD --checksum=sha256:1 https://a.invalid/a /',
    'ARG JAR=a.jar\nADD $JAR /',
    'RUN python3 <<END\nfrom gone import a\nEND',
  ])('is known with %j', async (line) => {
    expect((await clone({ line })).hashes).toHaveLength(1);
  });
});

test.each([
  ['# Executing 1 build trigger', true],
  ['#5 [2/1] COPY . /app', true],
  ['#5 [web  2/12] ONBUILD COPY . /app', true],
  ['#5 [web  9/12] RUN echo [2/1] ONBUILD ', false],
  ['Step 2/2 : ONBUILD COPY . /app', false],
])('the output %j shows that an ONBUILD step ran: %s', (line, expected) => {
  const watch = new TriggerWatch();
  for (const character of `first\n${line}\nlast\n`) watch.read(character);
  expect(watch.hasTriggers).toBe(expected);
});

describe('a base image', () => {
  const pulled = { Id: 'id', Os: 'linux', Architecture: 'amd64', RepoDigests: ['a@old'] };
  const inContainerd = { ...pulled, Id: 'old' };
  const own = { identity: expect.stringContaining('amd64'), isEngineOnly: true };
  const outdated = { identity: 'new', outdated: 'linux/amd64' };

  test.each([
    ['that the engine lacks', undefined, { 'a:latest': 'new' }, { identity: 'new' }],
    ['that has moved', pulled, { 'a:latest': 'new' }, outdated],
    [
      'that has moved, in containerd',
      inContainerd,
      { 'a:latest': 'new', 'a@old': 'old' },
      outdated,
    ],
    ['without its registry', pulled, {}, { identity: 'old' }],
    ["of the user's", { ...pulled, RepoDigests: [] }, { 'a:latest': 'new' }, own],
    ["of the user's, in containerd", inContainerd, { 'a:latest': 'new' }, own],
    ['that is nowhere', undefined, {}, { identity: undefined, failure: 'none' }],
  ])('%s is identified', async (_, copy, registry, expected) => {
    const call = async ({ path }) => {
      const digest = registry[path.split('/')[2]];
      const body = path.startsWith('/images') ? copy : digest && { Descriptor: { digest } };
      if (!body) throw new DaemonError(404, 'none');
      return body;
    };
    const bases = new BaseImages({
      engine: { call },
      asker: { call },
      login: async () => undefined,
    });
    expect(await bases.find('a', false, signal)).toMatchObject(expected);
  });
});
