import { describe, expect, test } from 'vitest';

import { BuildOutput } from '../../../../cli/commands/images/build/build-output.ts';
import { scanDockerfile } from '../../../../cli/compose/build/dockerfile.ts';
import { IgnoreRules } from '../../../../cli/compose/build/dockerignore.ts';
import { readRecipes } from '../../../../cli/compose/build/recipes.ts';

describe('.dockerignore', () => {
  test.each([
    ['*.md', ['a.md', '.md', 'a.md/b'], ['d/a.md', 'amd']],
    ['/a/./b/\r\n# c\r\n  d  ', ['a/b', 'a/b/c', 'd'], ['a', 'a/bc', '# c']],
    ['**/x', ['x', 'a/b/x', 'a/x/y'], ['ax']],
    ['**.log', ['a.log', 'd/a.log'], ['log']],
    ['a/**/z\nb/**', ['a/z', 'a/b/c/z', 'b/c'], ['a/bz', 'b']],
    ['t?\n[a-c]1\n[^a-c]2', ['t😀', 'b1', 'd2'], ['t', 'd1', 'a2']],
    ['a+(b)\n\\*\n\\!c', ['a+(b)', '*', '!c'], ['aab', 'c']],
    ['*\n! src\nsrc/*.key', ['a', 'src/a.key'], ['src', 'src/a']],
    ['!a\na', ['a'], []],
    ['\uFEFF#a\n.', [], ['#a', 'b']],
  ])('%j ignores %j and keeps %j', (text, ignored, kept) => {
    const rules = new IgnoreRules(text);
    expect([...ignored, ...kept].filter((path) => rules.ignores(path))).toEqual(ignored);
  });

  test.each(['!', '[a', '[z-a]', 'a\\'])('%j is refused', (text) => {
    expect(() => new IgnoreRules(text)).toThrow(`the pattern "${text}" is malformed`);
  });
});

describe('a Dockerfile', () => {
  test('names its sources, but not its own stages', () => {
    const text = `\uFEFFARG A=one B\r\nfrom --platform=x \\\r\n# note\r\n  $A:\${B:-2} as Build\r\nCOPY --from=three a b
FROM \${C}four\nRUN --mount=type=bind,from=five x\nCOPY --from=build a b`;
    expect(scanDockerfile(text, new Map([['A', 'given']])).sources).toEqual([
      'given:2',
      'three',
      'four',
      'five',
    ]);
  });

  test.each([
    ['# syntax=docker/dockerfile:1', true],
    ['RUN --mount=type=cache,target=/c make', true],
    ['RUN <<EOF', true],
    ['COPY --chown=1 --chmod=755 a b', true],
    ['FROM --platform=$BUILDPLATFORM a', true],
    ['COPY --chown=1 --from=a b c\nRUN echo $((1 << 2)) --x', false],
  ])('with %j needs BuildKit: %s', (text, expected) => {
    expect(scanDockerfile(text, new Map()).needsBuildKit).toBe(expected);
  });
});

describe("a project's builds", () => {
  const disk = {
    realPath: (path) => path,
    status: (path) => (path === '/p' ? { kind: 'directory' } : undefined),
  };
  const from = (image, more = {}) => ({
    context: '/p',
    dockerfile_inline: `FROM ${image}`,
    ...more,
  });
  function read(services, tagOf = (service) => service) {
    const builds = Object.entries(services).map(([service, build]) => ({
      service,
      tag: tagOf(service),
      build,
    }));
    const project = {
      model: { services: {}, secrets: { key: { environment: 'KEY' } } },
      variable: () => undefined,
    };
    const { recipes, findings } = readRecipes(project, builds, disk);
    return {
      order: recipes.map(({ tags }) => tags.join('+')),
      findings: findings.map(({ kind, path }) => `${kind} ${path.slice(1).join('.')}`),
    };
  }

  test('come after their bases, and equal ones are shared', () => {
    const a = from('x', { additional_contexts: { x: 'service:b' } });
    const services = { a, b: from('docker.io/library/c:latest'), c: from('c'), d: a };
    expect(read(services)).toEqual({ order: ['c', 'b', 'a+d'], findings: [] });
  });

  test.each([
    [{ a: from('b'), b: from('a') }, 'refused a.build'],
    [{ a: { context: '/none' } }, 'refused a.build.context'],
    [{ a: { context: '/p' } }, 'refused a.build.dockerfile'],
    [{ a: from('x', { secrets: [{ source: 'key' }] }) }, 'refused a.build.secrets.0'],
    [{ a: from('x', { privileged: true }) }, 'ignored a.build.privileged'],
    [{ a: from('x', { platforms: ['p', 'q'] }) }, 'changed a.build.platforms'],
  ])('%j: %s', (services, finding) => {
    expect(read(services).findings).toEqual([finding]);
  });

  test('must not give one tag two meanings', () => {
    expect(read({ a: from('x'), b: from('y') }, () => 't').findings).toEqual(['refused b.build']);
  });
});

test("a build's output hides the values of arguments, also across chunks", () => {
  const output = new BuildOutput(['hun.ter2', '1', '']);
  for (const text of ['Step 1/2\n\u001B[91mxhun.', 'ter2 DEBUG=1\u0007\nhun.t']) output.add(text);
  expect(output.lastLines(5)).toEqual([
    'Step 1/2',
    expect.stringMatching(/^x\*{3} DEBUG=\*{3}\P{Cc}*$/u),
  ]);
});
