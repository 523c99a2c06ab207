import { globSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { shoalProgram } from '../../e2e/lib/shoal-node.ts';

export const daySeconds = 86_400;

/** A launcher of `shoal` whose wall clock libfaketime shifts. The monotonic clock stays real. */
export class ShiftedClock implements Disposable {
  readonly #directory = mkdtempSync(join(tmpdir(), 'shoal-clock-'));
  readonly program = join(this.#directory, 'shoal');

  constructor(seconds = 0, program = shoalProgram) {
    // The `faketime` command could name the library, but fails if a semaphore has its process id.
    const [library] = globSync('/usr/lib/*/faketime/libfaketimeMT.so.1');
    if (library === undefined) throw new Error('libfaketime is not installed');
    const variables = [
      `LD_PRELOAD='${library}'`,
      `FAKETIME_TIMESTAMP_FILE='${this.#directory}/offset'`,
      'FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0',
    ];
    const script = [
      '#!/bin/sh',
      `echo $$ >> '${this.#directory}/pids'`,
      `export ${variables.join(' ')}`,
      `exec '${program}' "$@"\n`,
    ];
    writeFileSync(this.program, script.join('\n'), { mode: 0o755 });
    writeFileSync(join(this.#directory, 'pids'), '');
    this.shift(seconds);
  }

  /** Sets the offset from the real time. Running daemons follow within two seconds. */
  shift(seconds: number): void {
    const file = join(this.#directory, 'offset');
    writeFileSync(`${file}.new`, `${seconds < 0 ? '' : '+'}${seconds}\n`);
    renameSync(`${file}.new`, file);
  }

  [Symbol.dispose](): void {
    // The library creates these two files for each launch, and never removes them after an `exec`.
    for (const pid of readFileSync(join(this.#directory, 'pids'), 'utf8').match(/\d+/g) ?? [])
      for (const name of ['sem.faketime_sem', 'faketime_shm'])
        rmSync(`/dev/shm/${name}_${pid}`, { force: true });
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
