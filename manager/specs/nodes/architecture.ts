import type { NodeRow } from '../../store/rows.ts';

/**
 * Converts a kernel architecture name (`x86_64`, `aarch64`) to the one that images use (`amd64`,
 * `arm64`).
 */
export function normaliseArchitecture(name: string): string {
  const lower = name.toLowerCase();
  if (lower === 'x86_64') return 'amd64';
  return lower === 'aarch64' ? 'arm64' : lower;
}

/** The name that an image's index has for an architecture. A spec leaves 32-bit ARM empty. */
export function architectureName(architecture: string): string {
  return normaliseArchitecture(architecture).replace(/^armv.*|^$/, 'arm');
}

export function architectureOf({ status }: NodeRow): string {
  return architectureName(status.description?.platform?.architecture || 'unknown');
}
