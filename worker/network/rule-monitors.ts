import type { Clock } from '../../common/ports/clock.ts';
import type { Command, Commands } from '../../common/ports/commands.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { HostFiles } from './host-files.ts';

/** Deleting a table or a chain deletes its rules, so that is reported too. Changes to set elements are not. */
const monitors: readonly Command[] = [
  { program: 'nft', args: ['monitor', 'rules'] },
  { program: 'ip', args: ['-4', 'monitor', 'rule'] },
];
/** A monitor is replaced after this time, because `nft` keeps a copy of the ruleset that grows with the changes. */
export const monitorLifeMs = 3_600_000;
/** The time that a monitor gets to subscribe to the kernel's notifications. */
const subscribeMs = 5000;
/** The pause before a monitor starts again. It doubles while the monitor keeps ending early. */
const restartMs = { first: 1000, max: 60_000 };
/** Lists the tables of iptables-legacy that are in use. The kernel reports no change to them. */
const legacyTablesPath = '/proc/net/ip_tables_names';

export interface RuleMonitorsParts {
  readonly commands: Commands;
  readonly hostFiles?: Pick<HostFiles, 'read'> | undefined;
  readonly clock: Clock;
}

/** The rules that may have changed: all of them, those of iptables, or none. */
export type SuspectRules = 'all' | 'iptables' | 'none';

/** Follows the kernel's notifications about firewall and routing rules, so that a node reads its rules only after a change. */
export class RuleMonitors {
  readonly #parts: RuleMonitorsParts;
  #running = 0;
  #isChanged = true;

  constructor(parts: RuleMonitorsParts) {
    this.#parts = parts;
  }

  /** Returns the rules that may have changed since the last call. While a monitor is not running, all of them may have. */
  take(): SuspectRules {
    const isChanged = this.#isChanged || this.#running < monitors.length;
    this.#isChanged = false;
    if (isChanged) return 'all';
    return /^filter$/m.test(this.#parts.hostFiles?.read(legacyTablesPath) ?? '')
      ? 'iptables'
      : 'none';
  }

  /** Makes the next `take` return `all`. */
  suspectAll(): void {
    this.#isChanged = true;
  }

  /** Keeps the monitors running until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    for (const command of monitors)
      group.spawn(`${command.program} monitor`, (inner) => this.#keepRunning(command, inner));
    await group.settle();
  }

  async #keepRunning(command: Command, signal: AbortSignal): Promise<void> {
    const { commands, clock } = this.#parts;
    const follow = commands.follow?.bind(commands);
    if (follow === undefined) return;
    for (let pauseMs = restartMs.first; ; pauseMs = Math.min(2 * pauseMs, restartMs.max)) {
      const startedAtMs = clock.nowMs();
      await withDeadline({ clock, durationMs: monitorLifeMs, signal }, async (inner) => {
        await using group = new TaskGroup(inner);
        group.spawn('subscription', (own) => this.#countAsRunning(own));
        await follow(command, this.suspectAll.bind(this), inner);
      });
      if (clock.nowMs() - startedAtMs > restartMs.max) pauseMs = restartMs.first;
      await clock.sleep(pauseMs, signal);
    }
  }

  /** A monitor does not say when it has subscribed, so it counts only after a while, and the rules are then read once more. */
  async #countAsRunning(signal: AbortSignal): Promise<void> {
    await this.#parts.clock.sleep(subscribeMs, signal);
    this.suspectAll();
    this.#running += 1;
    await new Wakeup().wait(signal);
    this.#running -= 1;
  }
}
