import { outputOrNothing } from './programs.ts';

/**
 * Returns Shoal's version from `../../package.json`, or from one level higher when running from
 * `build/`.
 *
 * It gets `node:fs` without an `import`, which would take longer than all the rest of a CLI
 * command.
 */
export function packageVersion(): string {
  const fs = process.getBuiltinModule('node:fs');
  for (const path of ['../../package.json', '../../../package.json']) {
    try {
      const text = fs.readFileSync(new URL(path, import.meta.url), 'utf8');
      const manifest: unknown = JSON.parse(text);
      if (isManifest(manifest)) return manifest.version;
    } catch {
      // No package.json here: try the other location.
    }
  }
  return 'unknown';
}

/**
 * Returns the abbreviated commit that this program was built from, or that its checkout is at.
 * Undefined if it is unknown, as in a source archive.
 */
export function packageCommit(): string | undefined {
  const fs = process.getBuiltinModule('node:fs');
  // The built client is `build/cli/shoal.cjs`, and the build records its commit in `build/COMMIT`.
  const recorded = new URL('../COMMIT', import.meta.url);
  if (fs.existsSync(recorded)) return fs.readFileSync(recorded, 'utf8').trim() || undefined;
  // With `--git-dir`, git does not search the parent directories, which may be another repository.
  const git = process
    .getBuiltinModule('node:url')
    .fileURLToPath(new URL('../../.git', import.meta.url));
  return outputOrNothing('git', ['--git-dir', git, 'rev-parse', '--short=8', 'HEAD'])?.trim();
}

function isManifest(value: unknown): value is { readonly version: string } {
  return (
    typeof value === 'object' &&
    value !== null &&
    'name' in value &&
    value.name === 'shoal' &&
    'version' in value &&
    typeof value.version === 'string'
  );
}
