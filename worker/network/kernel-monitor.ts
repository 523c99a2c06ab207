import type { Clock } from '../../common/ports/clock.ts';
import type { Command, Commands } from '../../common/ports/commands.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';

/** A monitor is replaced after this time, because `nft` keeps a copy of the ruleset that grows with the changes. */
export const monitorLifeMs = 3_600_000;
/** The time that a monitor gets to subscribe to the kernel's notifications. */
const subscribeMs = 5000;
/** The pause before a monitor starts again. It doubles while the monitor keeps ending early. */
const restartMs = { first: 1000, max: 60_000 };

export interface KernelMonitorParts {
  readonly commands?: Commands;
  readonly clock: Clock;
}

/** Keeps a program running that prints the kernel's notifications. */
export class KernelMonitor {
  /** While this is false, changes may go unreported. */
  isRunning = false;
  readonly #command: Command;
  readonly #changed: () => void;

  /** @param changed called for each notification, and when `isRunning` changes */
  constructor(command: Command, changed: () => void) {
    this.#command = command;
    this.#changed = changed;
  }

  async run({ commands, clock }: KernelMonitorParts, signal: AbortSignal): Promise<void> {
    const follow = commands?.follow?.bind(commands);
    if (follow === undefined) return;
    for (let pauseMs = restartMs.first; ; pauseMs = Math.min(2 * pauseMs, restartMs.max)) {
      const startedAtMs = clock.nowMs();
      await withDeadline({ clock, durationMs: monitorLifeMs, signal }, async (inner) => {
        await using group = new TaskGroup(inner);
        group.spawn('subscription', (own) => this.#countAsRunning(clock, own));
        await follow(this.#command, this.#changed, inner);
      });
      if (clock.nowMs() - startedAtMs > restartMs.max) pauseMs = restartMs.first;
      await clock.sleep(pauseMs, signal);
    }
  }

  /** A monitor does not say when it has subscribed, so it counts only after a while. */
  async #countAsRunning(clock: Clock, signal: AbortSignal): Promise<void> {
    await clock.sleep(subscribeMs, signal);
    this.isRunning = true;
    this.#changed();
    await new Wakeup().wait(signal);
    this.isRunning = false;
    this.#changed();
  }
}
