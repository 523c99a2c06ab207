import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { faithfulBuild } from '../faithful-build.ts';

const sources = resolve(import.meta.dirname, '..', '..', '..', 'dashboard');
const terminalSheet = fileURLToPath(import.meta.resolve('@xterm/xterm/css/xterm.css'));

export interface DashboardBundle {
  /** The text of each file that the daemon serves below `/ui/`, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** The absolute paths of the bundled modules. */
  readonly modules: readonly string[];
}

/** Bundles the dashboard in memory, with xterm.js in a file that the page loads on demand. The style sheets are joined in the order of their names. */
export async function bundleDashboard(): Promise<DashboardBundle> {
  const read = (path: string): string => readFileSync(resolve(sources, path), 'utf8');
  const { output } = await faithfulBuild({
    cwd: sources,
    input: 'main.tsx',
    platform: 'browser',
    write: false,
    output: {
      format: 'esm',
      entryFileNames: 'app.js',
      chunkFileNames: 'terminal.js',
    },
  });
  const chunks = output.filter((file) => file.type === 'chunk');
  const builtin = chunks.flatMap(({ imports }) => imports).find((id) => id.startsWith('node:'));
  if (builtin !== undefined)
    throw new Error(`the dashboard imports ${builtin}, which a browser lacks`);
  const sheets = [terminalSheet, ...globSync('styles/*.css', { cwd: sources }).toSorted()];
  return {
    files: {
      'index.html': read('index.html'),
      'icon.svg': read('icon.svg'),
      'app.css': sheets.map(read).join('\n'),
      ...Object.fromEntries(chunks.map(({ fileName, code }) => [fileName, code])),
    },
    modules: chunks.flatMap(({ moduleIds }) => moduleIds),
  };
}
