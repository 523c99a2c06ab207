import { replayCommand, type Replay } from './replay.ts';
import type { RunResult } from './run-seed.ts';

/**
 * Formats the report of a failed simulation: the end of its trace, a searchable `SIM FAIL` line,
 * and the command to reproduce it.
 */
export function failureReport(result: RunResult, replay: Replay): string {
  const { seed, steps, virtualMs, violation, digest, options, tail } = result;
  const where = `seed=${seed} step=${steps} vt=${(virtualMs / 1000).toFixed(3)}s`;
  return [
    ...tail,
    `options ${JSON.stringify(options)}`,
    `trace ${digest}`,
    `SIM FAIL ${where} invariant=${violation?.invariant}${violation?.cause ? ` (${violation.cause})` : ''} detail=${violation?.detail}`,
    `replay: ${replayCommand(replay)}`,
    '',
  ].join('\n');
}

export function successLine(result: RunResult): string {
  const { seed, steps, virtualMs, digest, seen } = result;
  const known = [...seen].filter((name) => name.startsWith('known failure'));
  return (
    known.map((name) => `${name}\n`).join('') +
    `seed ${seed}: ${steps} steps, ${Math.round(virtualMs / 1000)} virtual s, trace ${digest}\n`
  );
}
