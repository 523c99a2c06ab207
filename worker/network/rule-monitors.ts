import type { Command } from '../../common/ports/commands.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { HostFiles } from './host-files.ts';
import { KernelMonitor, type KernelMonitorParts } from './kernel-monitor.ts';

/** Deleting a table or a chain deletes its rules, so that is reported too. Changes to set elements are not. */
const monitors: readonly Command[] = [
  { program: 'nft', args: ['monitor', 'rules'] },
  { program: 'ip', args: ['-4', 'monitor', 'rule'] },
];
/** Lists the tables of iptables-legacy that are in use. The kernel reports no change to them. */
const legacyTablesPath = '/proc/net/ip_tables_names';

export interface RuleMonitorsParts extends KernelMonitorParts {
  readonly hostFiles?: Pick<HostFiles, 'read'> | undefined;
}

/** The rules that may have changed: all of them, those of iptables, or none. */
export type SuspectRules = 'all' | 'iptables' | 'none';

/** Follows the kernel's notifications about firewall and routing rules, so that a node reads its rules only after a change. */
export class RuleMonitors {
  readonly #parts: RuleMonitorsParts;
  readonly #monitors = monitors.map((one) => new KernelMonitor(one, () => this.suspectAll()));
  #isChanged = true;

  constructor(parts: RuleMonitorsParts) {
    this.#parts = parts;
  }

  /** Returns the rules that may have changed since the last call. While a monitor is not running, all of them may have. */
  take(): SuspectRules {
    const isChanged = this.#isChanged || this.#monitors.some(({ isRunning }) => !isRunning);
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
    for (const monitor of this.#monitors)
      group.spawn('monitor', (inner) => monitor.run(this.#parts, inner));
    await group.settle();
  }
}
