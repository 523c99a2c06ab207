import { ShoalError } from '../../../common/pure/errors.ts';
import { detailOf, resticError } from './restic-errors.ts';
import type { ResticProcess } from './restic-process.ts';
import type { ResticRunner } from './restic-runner.ts';
import { digHoles, fillSparse, holesIn, zeroChunkId } from './sparse-files.ts';
import type { SnapshotPart } from '../port.ts';
import { explained } from '../../volumes/platform/file-errors.ts';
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
/** Before 0.15, a file with this much in holes is streamed. That downloads its data twice, so smaller holes are dug afterwards. */
const streamedHoleBytes = 134_217_728;
/** The size beyond which restic cannot write a streamed file. It leaves ssh and rclone room for their own files. */
const placeholderBytes = 1_048_576;

interface Restore {
  readonly id: string;
  readonly target: string;
  readonly only?: string | undefined;
  readonly flags?: readonly string[];
  readonly wrote?: ((bytes: number) => void) | undefined;
}

/**
 * Implements `Repository.restore`. Before 0.15, restic allocates each file in full, and its tar
 * archives lack hard links. So restic restores a very sparse file under a size limit, which leaves
 * a short file with all its metadata and links, and `restic dump` then supplies the content.
 */
export async function restoreSnapshot(
  runner: ResticRunner,
  restore: Restore,
  signal: AbortSignal,
): Promise<void> {
  const { id, target, only, flags = [] } = restore;
  const sparse = await runner.flagIfKnown('restore', '--sparse', signal);
  const holes = sparse.length > 0 ? [] : await holesOf(runner, restore, signal);
  const streamed = holes.filter(([, bytes]) => bytes >= streamedHoleBytes).map(([path]) => path);
  // restic refuses `--exclude` together with `--include`.
  const selection = only
    ? [pattern('--include=', only), ...streamed.map((path) => pattern('--include=!', path))]
    : streamed.map((path) => pattern('--exclude=', path));
  await run(runner, { ...restore, flags: [...sparse, ...flags, ...selection] }, signal);
  if (streamed.length > 0) {
    const limited = ['--no-cache', ...streamed.map((path) => pattern('--include=', path))];
    await run(runner, { id, target, flags: limited }, signal, placeholderBytes);
  }
  for (const [path] of holes) {
    const work = streamed.includes(path)
      ? fillSparse(target + path, outputOf(runner, id, ['dump', id, path], signal))
      : digHoles(target + path);
    await explained('restore a sparse file', work);
  }
}

/** Implements `Repository.restoredBytes`. A small snapshot is not worth the search. */
export async function restoredBytes(
  runner: ResticRunner,
  part: SnapshotPart,
  signal: AbortSignal,
): Promise<number> {
  if (part.sizeBytes < streamedHoleBytes) return part.sizeBytes;
  const skipsAll = (await runner.flagIfKnown('restore', '--sparse', signal)).length > 0;
  const skipped = (await holesOf(runner, part, signal))
    .filter(([, bytes]) => skipsAll || bytes >= streamedHoleBytes)
    .reduce((sum, [, bytes]) => sum + bytes, 0);
  return Math.max(0, part.sizeBytes - skipped);
}

/** The paths with holes. A name that is not UTF-8 cannot be given to restic, so its file counts as dense. */
async function holesOf(
  runner: ResticRunner,
  { id, only }: Pick<Restore, 'id' | 'only'>,
  signal: AbortSignal,
): Promise<(readonly [path: string, bytes: number])[]> {
  const args = ['find', '--json', '--snapshot', id, '--blob', zeroChunkId];
  return [...(await holesIn(outputOf(runner, id, args, signal)))].filter(
    ([path]) => `${path}/`.startsWith(`${only ?? ''}/`) && !path.includes('\uFFFD'),
  );
}

function pattern(flag: string, path: string): string {
  return flag + path.replaceAll(/[\\*?[\]]/g, String.raw`\$&`);
}

/** Stops at the first sign of damage or of a full disk: restic would retry each lost file for minutes, and then restore all the others before it fails. */
async function run(
  runner: ResticRunner,
  { id, target, flags = [], wrote }: Restore,
  signal: AbortSignal,
  fileBytesMax?: number,
): Promise<void> {
  const args = ['restore', id, '--no-lock', '--quiet', '--target', target, ...flags];
  await using restic = runner.start(args, signal, { fileBytesMax });
  const isExpected = (line: string): boolean =>
    fileBytesMax !== undefined && line.endsWith(': file too large');
  using _ = watchWrites(restic.pid, wrote);
  restic.stdin.end();
  restic.stdout.resume();
  const failure = (): ShoalError | undefined => {
    // An unfinished line may end in a part of a secret, which could not be recognized.
    const lines = restic.stderr.split('\n').slice(0, -1);
    const damage = damageIn(lines);
    if (damage !== undefined) return damaged(runner, id, damage);
    const stderr = lines.find((line) => line.startsWith('ignoring error') && !isExpected(line));
    return stderr === undefined ? undefined : resticError({ code: 1, stderr }, runner.access);
  };
  const watch = setInterval(() => {
    const error = failure();
    if (error !== undefined) restic.stop(error);
  }, watchMs);
  const exit = await restic.exit().finally(() => clearInterval(watch));
  const error = failure();
  if (error) throw error;
  const hasHitLimit =
    fileBytesMax !== undefined && /^Fatal: There were \d+ errors/m.test(exit.stderr);
  if (exit.code !== 0 && !hasHitLimit) throw resticError(exit, runner.access);
}

/** Streams the output of a command that reads snapshot `id`. */
export async function* outputOf(
  runner: ResticRunner,
  id: string,
  args: string[],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  await using restic = runner.start([...args, '--no-lock', '--quiet'], signal);
  restic.stdin.end();
  using _watch = stopAtDamage(runner, restic, id);
  try {
    yield* restic.stdout as AsyncIterable<Uint8Array>;
  } catch (error) {
    restic.stop(error);
  }
  runner.succeeded(await restic.exit());
}

/** Stops a restic that reads snapshot `id` at the first sign of damage, until the result is disposed of. */
function stopAtDamage(runner: ResticRunner, restic: ResticProcess, id: string): Disposable {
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
