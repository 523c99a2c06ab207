import { readFileSync } from 'node:fs';

import type { Host } from '../../integration/testbed/host.ts';

/** The last term that any of the managers has logged. */
export function termOf(managers: readonly Host[]): number {
  const logs = managers.map(({ node }) => readFileSync(node.logPath, 'utf8')).join('\n');
  const lines = logs.split('\n').filter((line) => line.includes('leadership changed'));
  return Math.max(...lines.map((line) => Number(/\bterm\D+(\d+)/.exec(line)?.[1])));
}
