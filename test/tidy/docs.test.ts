// Checks the options, metrics, paths and messages in the docs against the code.
import { posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { daemonHelp } from '../../node/daemon/config.ts';
import { readText, repositoryFiles, sourceFiles } from './repository.ts';

function namesIn(text: string, pattern: RegExp): readonly string[] {
  return [...new Set([...text.matchAll(pattern)].map(([, name = '']) => name))].toSorted();
}

/** Paths in the data root that look like paths of the repository. */
const notPaths = new Set(['worker/wireguard.key']);

function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');
}

describe('docs', () => {
  test('daemon.md names every option of the daemon, with its variable', () => {
    const page = readText('docs/reference/daemon.md');
    const table = page.slice(page.indexOf('## Options'), page.indexOf('The launcher reads'));
    const flag = /(--[a-z][a-z-]+)/g;
    const help = daemonHelp.replace('--help', '');
    expect(namesIn(table, flag)).toEqual(namesIn(help, flag));
    const variable = /\b(SHOAL_[A-Z_]+|UV_[A-Z_]+)\b/g;
    expect(namesIn(page, variable)).toEqual(namesIn(help, variable));
  });

  test('metrics.md names every metric', () => {
    const declared = sourceFiles()
      .filter((path) => !path.startsWith('test/'))
      .flatMap((path) => namesIn(readText(path), /name: '(shoal_[a-z_]+)'/g));
    expect(declared).not.toEqual([]);
    expect(namesIn(readText('docs/reference/metrics.md'), /`(shoal_[a-z_]+)`/g)).toEqual(
      declared.toSorted(),
    );
  });

  test('every repository path that a page names exists', () => {
    const files = repositoryFiles();
    const pages = files.filter((path) => /^(docs\/.*|README|CONTRIBUTING)\.md$/.test(path));
    const pathPattern =
      /[` ]((?:cli|common|dashboard|deploy|docs|manager|node|proto|test|worker)\/[\w./-]*)(?=[`\s])/g;
    const named = pages.flatMap((page) =>
      namesIn(readText(page), pathPattern).map((path) => ({ page, path })),
    );
    expect(named).toContainEqual({ page: 'docs/architecture.md', path: 'manager/raft' });
    const exists = (path: string): boolean =>
      files.some((file) => file === path || file.startsWith(path.replace(/\/?$/, '/')));
    expect(named.filter(({ path }) => !exists(path) && !notPaths.has(path))).toEqual([]);
  });

  test('every link to a section leads to a heading', () => {
    const pages = repositoryFiles().filter((path) => path.endsWith('.md'));
    const links = pages.flatMap((page) =>
      namesIn(readText(page), /\]\(([\w./-]*#[\w-]+)\)/g).map((link) => ({ page, link })),
    );
    expect(links).not.toEqual([]);
    const broken = links.filter(({ page, link }) => {
      const [file = '', anchor = ''] = link.split('#');
      const target = file === '' ? page : posix.join(posix.dirname(page), file);
      return !namesIn(readText(target), /^#+ (.+)$/gm)
        .map(anchorOf)
        .includes(anchor);
    });
    expect(broken).toEqual([]);
  });

  test('troubleshooting.md quotes only messages that the code has', () => {
    const firstCells = namesIn(readText('docs/guides/troubleshooting.md'), /^\| (`[^|]+`) \|/gm);
    const messages = namesIn(firstCells.join(), /`([^`]+)`/g);
    expect(messages).toContain('update out of sequence');
    const code = sourceFiles()
      .filter((path) => !path.startsWith('test/'))
      .map(readText)
      .join('\n');
    expect(messages.filter((message) => !code.includes(message))).toEqual([]);
  });
});
