import { ShoalError } from '../../../common/pure/errors.ts';
import { detailOf, resticError } from './restic-errors.ts';
import type { ResticProcess } from './restic-process.ts';
import type { ResticRunner } from './restic-runner.ts';
import { watchWrites } from '../../volumes/platform/watch-writes.ts';

const watchMs = 200;
/** A file of the repository is gone or cut short. */
const lostFile =
  /^Load\(<(?:data|index)\/.*(?:no such file or directory|(?:does not|doesn't) exist|not ?found|\(404\)|too short|range is not satisfiable)/i;
const badContent =
  /ciphertext verification failed|not found in (?:repository|index)|unknown blob|invalid data returned|wrong data returned|hash does not match|returned invalid hash/i;
/** Before 0.17, restic says the same of a short file and of a broken connection, so only a repetition counts. */
const shortRead = /^(Load\(<data\/[^)]*\)).*(?:ReadFull|retrying after \S+): (?:unexpected )?EOF/;
const shortReadsMax = 5;

/**
 * Implements `Repository.restore`. It stops at the first sign of damage or of a full disk: restic
 * would retry each lost file for minutes, and then restore all the others before it fails.
 */
export async function restoreSnapshot(
  runner: ResticRunner,
  { id, target, flags }: Readonly<{ id: string; target: string; flags: readonly string[] }>,
  signal: AbortSignal,
  wrote?: (bytes: number) => void,
): Promise<void> {
  const sparse = await runner.flagIfKnown('restore', '--sparse', signal);
  const args = ['restore', id, '--no-lock', '--quiet', '--target', target, ...sparse, ...flags];
  await using restic = runner.start(args, signal);
  using _ = watchWrites(restic.pid, wrote);
  restic.stdin.end();
  restic.stdout.resume();
  const failure = (): ShoalError | undefined => {
    // An unfinished line may end in a part of a secret, which could not be recognized.
    const lines = restic.stderr.split('\n').slice(0, -1);
    const damage = damageIn(lines);
    if (damage !== undefined) return damaged(runner, id, damage);
    const stderr = lines.find((line) => line.startsWith('ignoring error'));
    return stderr === undefined ? undefined : resticError({ code: 1, stderr }, runner.access);
  };
  const watch = setInterval(() => {
    const error = failure();
    if (error !== undefined) restic.stop(error);
  }, watchMs);
  const exit = await restic.exit().finally(() => clearInterval(watch));
  if (exit.code !== 0 || exit.stderr.includes('ignoring error'))
    throw failure() ?? resticError(exit, runner.access);
}

/** Stops a restic that reads snapshot `id` at the first sign of damage, until the result is disposed of. */
export function stopAtDamage(runner: ResticRunner, restic: ResticProcess, id: string): Disposable {
  return setInterval(() => {
    const damage = damageIn(restic.stderr.split('\n').slice(0, -1));
    if (damage !== undefined) restic.stop(damaged(runner, id, damage));
  }, watchMs);
}

function damaged({ access }: ResticRunner, id: string, line: string): ShoalError {
  const detail = detailOf(line, access).replace(/ returned error, retrying after [^:]*/, '');
  return new ShoalError('corrupt', `snapshot ${id.slice(0, 8)} is damaged (${detail})`);
}

/** The line of restic's error output that shows damage. */
function damageIn(lines: readonly string[]): string | undefined {
  const shortReads = Map.groupBy(
    lines.filter((line) => shortRead.test(line)),
    (line) => shortRead.exec(line)?.[1],
  );
  // A second download may have the right content.
  const isFinal = (line: string): boolean => !line.includes('retrying');
  return (
    lines.find((line) => lostFile.test(line) || (badContent.test(line) && isFinal(line))) ??
    shortReads.values().find(({ length }) => length >= shortReadsMax)?.[0]
  );
}
