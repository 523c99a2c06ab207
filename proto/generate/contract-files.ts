import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Reads each .proto file in `folder`, keyed and sorted by base name. */
export function readContractSources(folder: string): ReadonlyMap<string, string> {
  const names = readdirSync(folder).filter((name) => name.endsWith('.proto'));
  return new Map(
    names
      .toSorted()
      .map((name) => [basename(name, '.proto'), readFileSync(join(folder, name), 'utf8')]),
  );
}

/**
 * Lists the existing generated files under `folder`, sorted. Skips `wire.ts`, which is not
 * generated.
 */
export function listGeneratedFiles(folder: string): readonly string[] {
  return ['gen', 'rpc'].flatMap((part) =>
    readdirSync(join(folder, part))
      .filter((name) => name.endsWith('.ts') && name !== 'wire.ts')
      .toSorted()
      .map((name) => `${part}/${name}`),
  );
}
