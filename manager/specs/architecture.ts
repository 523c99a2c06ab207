/**
 * Converts a kernel architecture name (`x86_64`, `aarch64`) to the one that images use (`amd64`,
 * `arm64`).
 */
export function normaliseArchitecture(name: string): string {
  const lower = name.toLowerCase();
  if (lower === 'x86_64') return 'amd64';
  return lower === 'aarch64' ? 'arm64' : lower;
}
