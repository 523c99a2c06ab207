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

function anchorsOf(page: string): readonly string[] {
  return namesIn(readText(page), /^#+ (.+)$/gm).map(anchorOf);
}

/** The pages that messages of past releases name. */
const releasedLinks = ['docs/guides/dashboard.md', 'docs/start/install.md'];

describe('docs', () => {
  test('every page and section that a release or the source names exists', () => {
    const files = repositoryFiles();
    const named = files
      .filter((path) => !/^(docs|test)\//.test(path))
      .flatMap((path) => namesIn(readText(path), /(?<![\w/])(docs\/[\w/-]+\.md(?:#[\w-]+)?)/g));
    expect(named).toContain('docs/start/install.md');
    const broken = [...releasedLinks, ...named].filter((link) => {
      const [page = '', anchor] = link.split('#');
      return !files.includes(page) || (anchor !== undefined && !anchorsOf(page).includes(anchor));
    });
    expect(broken).toEqual([]);
  });

  test('the index links to every page', () => {
    const linked = namesIn(readText('docs/README.md'), /\]\(([\w/-]+\.md)/g);
    const pages = repositoryFiles().filter((path) => /^docs\/\w+\/.*\.md$/.test(path));
    expect(pages.filter((path) => !linked.includes(posix.relative('docs', path)))).toEqual([]);
  });

  test('operations.md names every option of the daemon, with its variable', () => {
    const page = readText('docs/guides/operations.md');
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
      return !anchorsOf(target).includes(anchor);
    });
    expect(broken).toEqual([]);
  });

  test('deploy.md quotes the failed releases of the tutorial', () => {
    const lines = namesIn(
      readText('docs/guides/deploy.md'),
      /^(.*(?:was rolled back: |--data --before|data returns to).*)$/gm,
    );
    expect(lines).not.toEqual([]);
    const tutorial = readText('docs/start/tutorial.md').split('\n');
    expect(lines.filter((line) => !tutorial.includes(line))).toEqual([]);
  });

  test('the troubleshooting pages quote only messages that the code has', () => {
    const pages = ['troubleshooting', 'troubleshooting-network'];
    const text = pages.map((page) => readText(`docs/guides/${page}.md`)).join('\n');
    const firstCells = namesIn(text, /^\| (`[^|]+`) \|/gm);
    const messages = namesIn(firstCells.join(), /`([^`]+)`/g);
    expect(messages).toContain('update out of sequence');
    const code = sourceFiles()
      .filter((path) => !path.startsWith('test/'))
      .map(readText)
      .join('\n');
    expect(messages.filter((message) => !code.includes(message))).toEqual([]);
  });
});
