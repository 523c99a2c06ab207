import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { build } from 'rolldown';

const sources = resolve(import.meta.dirname, '..', '..', '..', 'dashboard');

export interface DashboardBundle {
  /** The text of each file that the daemon serves below `/ui/`, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** The absolute paths of the bundled modules. */
  readonly modules: readonly string[];
}

/** Bundles the dashboard in memory. The style sheets are joined in the order of their names. */
export async function bundleDashboard(): Promise<DashboardBundle> {
  const read = (path: string): string => readFileSync(join(sources, path), 'utf8');
  const { output } = await build({
    cwd: sources,
    input: 'main.tsx',
    platform: 'browser',
    write: false,
    output: { format: 'esm', minify: true, codeSplitting: false },
  });
  return {
    files: {
      'index.html': read('index.html'),
      'icon.svg': read('icon.svg'),
      'app.css': globSync('styles/*.css', { cwd: sources }).toSorted().map(read).join('\n'),
      'app.js': output[0].code,
    },
    modules: output[0].moduleIds,
  };
}
