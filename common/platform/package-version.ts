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
