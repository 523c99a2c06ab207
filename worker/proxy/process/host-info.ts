import { readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';

/** The addresses of this machine's running interfaces, except link-local IPv6 ones. Empty when they cannot be read. */
export function hostAddresses(): readonly string[] {
  try {
    const all = Object.values(networkInterfaces()).flatMap((entries) => entries ?? []);
    return all.filter(({ scopeid }) => (scopeid ?? 0) === 0).map(({ address }) => address);
  } catch {
    return [];
  }
}

/** How many files this process may open. Node has raised the soft limit to the hard one at its start. */
export async function openFilesMax(): Promise<number> {
  const text = await readFile('/proc/self/limits', 'utf8').catch(() => '');
  return Number(/^Max open files\s+(\d+)/m.exec(text)?.[1] ?? Infinity);
}
