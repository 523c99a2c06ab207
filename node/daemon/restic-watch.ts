import { findProgram } from '../../common/platform/find-program.ts';
import { runProgram } from '../../common/platform/programs.ts';
import type { Clock } from '../../common/ports/clock.ts';
import { versionIn } from '../../common/pure/host/host-programs.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';

const pollMs = 30_000;
const commandMs = 3000;

/** Follows the version of the host's restic, which it runs only after the file has changed. */
export class ResticWatch {
  /** Empty without restic. */
  version = '';
  #installation = '';

  async refresh(): Promise<void> {
    const file = await findProgram('restic');
    const installation = JSON.stringify(file ?? {});
    if (installation === this.#installation) return;
    try {
      const output = file && (await runProgram(file.path, ['version'], { timeout: commandMs }));
      this.version = versionIn(output?.stdout ?? '');
      this.#installation = installation;
    } catch {
      // The next poll tries again.
    }
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(clock: Clock, changed: () => void, signal: AbortSignal): Promise<void> {
    for (;;) {
      await clock.sleep(pollDelayMs(clock, pollMs), signal);
      const before = this.version;
      await this.refresh();
      if (this.version !== before) changed();
    }
  }
}
