// Shows that names, links, versions and tool configurations across the tree agree with the house rules.
import { existsSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { join, posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { releases } from '../lib/releases.ts';
import { folderOf, type CodeClass } from './layout.ts';
import { readText, repositoryFiles, root, sourceFiles } from './repository.ts';

const files = repositoryFiles();
const textFiles = files.filter((path) => !/\.(?:bin|png|ico|woff2|gz|zst|tar)$/.test(path));

const kebabCase = /^[a-z0-9]+(?:-[a-z0-9]+)*(?:\.(?:test|long\.test|config|d))?\.ts$/;
const emptyName = /^(?:utils?|helpers?|misc|common|types)\./;
/** Matches an absolute path of a developer's machine, which must not appear in the repository. */
const workplacePath = /(?<![\w.-])\/wor[k](?![\w-])/;

function misnamed(paths: readonly string[]): string[] {
  return paths.filter((path) => {
    const name = posix.basename(path);
    return emptyName.test(name) || (name.endsWith('.ts') && !kebabCase.test(name));
  });
}

function linesWith(pattern: RegExp, paths: readonly string[]): string[] {
  return paths.flatMap((path) =>
    readText(path)
      .split('\n')
      .flatMap((line, index) => (pattern.test(line) ? [`${path}:${index + 1}`] : [])),
  );
}

/** Relative targets of Markdown links, without the part after `#`. */
function linkTargets(markdown: string): string[] {
  const targets = [...markdown.matchAll(/\]\(([^)\s]+)\)/g)].map((match) => match[1] ?? '');
  return targets
    .filter((target) => !/^(?:[a-z]+:|#)/.test(target))
    .map((target) => target.replace(/#.*$/, ''));
}

test('one module loads child_process by getBuiltinModule, which the linter does not check', () => {
  const loads = /getBuiltinModule\(\s*'(?:node:)?child_process'/;
  const sources = files.filter((path) => path.endsWith('.ts') && !path.startsWith('test/'));
  expect(sources.filter((path) => loads.test(readText(path)))).toEqual([
    'common/platform/programs.ts',
  ]);
});

describe('names', () => {
  test('files are kebab-case and say what is in them', () => {
    expect(files.length).toBeGreaterThan(20);
    expect(misnamed(files.filter((path) => !path.startsWith('test/testdata/')))).toEqual([]);
  });

  test('a name that breaks the rule is found', () => {
    const wrong = [
      'a/Util.ts',
      'a/util.ts',
      'a/helpers.test.ts',
      'a/types.proto',
      'a/two_words.ts',
    ];
    expect(misnamed(['a/progress.ts', 'a/task-group.test.ts', 'a/shell.d.ts', ...wrong])).toEqual(
      wrong,
    );
  });
});

describe('texts', () => {
  test('no file names a path of the machine that it was written on', () => {
    expect(linesWith(workplacePath, textFiles)).toEqual([]);
    expect(workplacePath.test(['see ', 'work', 'main'].join('/'))).toBe(true);
    expect(workplacePath.test('see /worker/agent and manager/work')).toBe(false);
  });

  test('every relative link of every document leads to a file', () => {
    const documents = files.filter((path) => path.endsWith('.md'));
    expect(documents).toContain('README.md');
    const broken = documents.flatMap((path) =>
      linkTargets(readText(path))
        .filter((target) => !existsSync(join(root, posix.dirname(path), target)))
        .map((target) => `${path}: ${target}`),
    );
    expect(broken).toEqual([]);
    expect(linkTargets('[a](b/c.md#d) [e](https://f) [g](#h)')).toEqual(['b/c.md']);
  });

  test('the changelog begins with the version of package.json, which is not a past release', () => {
    const { version } = JSON.parse(readText('package.json'));
    const heading = /^## .*/m.exec(readText('CHANGELOG.md'))?.[0];
    // The commit of a release has its date there.
    expect(heading?.replace(/\d{4}-\d\d-\d\d$/, 'unreleased')).toBe(`## [${version}] - unreleased`);
    expect(releases.map((release) => release.version)).not.toContain(version);
  });
});

interface Manifest {
  readonly license: string;
  readonly dependencies?: unknown;
  readonly allowScripts: Readonly<Record<string, boolean>>;
  readonly devDependencies: Readonly<Record<string, string>>;
  readonly optionalDependencies: Readonly<Record<string, string>>;
}

interface Lock {
  readonly packages: Readonly<
    Record<string, { readonly resolved?: string; readonly hasInstallScript?: boolean }>
  >;
}

describe('packages', () => {
  const manifest = JSON.parse(readText('package.json')) as Manifest;
  const lock = JSON.parse(readText('package-lock.json')) as Lock;

  test('versions are exact and the licence is the one of the LICENSE file', () => {
    const versions = Object.entries({
      ...manifest.devDependencies,
      ...manifest.optionalDependencies,
    });
    expect(versions.filter(([, version]) => !/^\d+\.\d+\.\d+$/.test(version))).toEqual([]);
    expect(manifest.license).toBe('Apache-2.0');
    expect(readText('LICENSE')).toMatch(/Apache License\s+Version 2\.0/);
  });

  test('the lock file names no host, and install scripts stay off', () => {
    const resolved = Object.entries(lock.packages).filter(([, entry]) => 'resolved' in entry);
    expect(Object.keys(lock.packages).length).toBeGreaterThan(50);
    expect(resolved).toEqual([]);
    expect(readText('.npmrc')).toContain('strict-allow-scripts=true');
    const withScripts = Object.entries(lock.packages)
      .filter(([, entry]) => entry.hasInstallScript)
      .map(([path]) => path.split('node_modules/').at(-1));
    // Only macOS installs fsevents, and registries differ on whether it has a script.
    expect(manifest.allowScripts).toEqual(
      Object.fromEntries([...withScripts, 'fsevents'].map((name) => [name, false])),
    );
  });

  test('libraries are devDependencies, because the build bundles them', () => {
    expect(manifest.dependencies).toBeUndefined();
  });
});

describe('configurations', () => {
  const sources = sourceFiles();

  test.each<[CodeClass, string]>([
    ['pure', 'tsconfig/pure.json'],
    ['shell', 'tsconfig/shell.json'],
    ['edge', 'tsconfig/edge.json'],
  ])('the compiler checks %s code, and all of it, in %s', (codeClass, project) => {
    const expected = sources.filter((path) => folderOf(path)?.codeClass === codeClass);
    if (codeClass === 'shell') expected.push('tsconfig/pure.d.ts');
    expect(projectFiles(project), 'run `npm run generate`').toEqual(expected.toSorted());
  });
});

/** The files of one project from the root, sorted, without libraries, packages and outputs of other projects. */
function projectFiles(project: string): string[] {
  const tsc = join(root, 'node_modules/.bin/tsc');
  const output = execFileSync(tsc, ['-p', project, '--showConfig'], {
    cwd: root,
    encoding: 'utf8',
  });
  const config = JSON.parse(output) as { readonly files?: readonly string[] };
  return (config.files ?? []).map((path) => posix.join(posix.dirname(project), path)).sort();
}
