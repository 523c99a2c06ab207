import { TaskGroup } from '../../common/run/task-group.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { needsKernelState } from '../dataplane/kernel/node-plan.ts';
import type { HostFirewall } from './firewall/host-firewall.ts';
import type { KernelState } from './kernel-state.ts';
import { networkRulesCheckMs } from './limits.ts';
import { RuleMonitors, type RuleMonitorsParts } from './rule-monitors.ts';

interface RulesCheckParts extends RuleMonitorsParts {
  readonly kernel: Pick<KernelState, 'plan' | 'hasLostRules' | 'sync'>;
  readonly failed: (error: unknown, signal: AbortSignal) => void;
}

/**
 * Restores lost rules until `signal` aborts. A notification only leads to a check, which writes
 * nothing unless a rule is missing, so the node's own writes cause no loop.
 */
export async function keepRules(
  parts: RulesCheckParts,
  firewall: Pick<HostFirewall, 'rulesChanged'>,
  signal: AbortSignal,
): Promise<void> {
  const { clock, kernel, failed } = parts;
  const monitors = new RuleMonitors(parts);
  let isMonitoring = false;
  await using group = new TaskGroup(signal);
  while (!group.signal.aborted) {
    await clock.sleep(pollDelayMs(clock, networkRulesCheckMs), group.signal);
    if (kernel.plan === undefined || !needsKernelState(kernel.plan)) continue;
    if (!isMonitoring) group.spawn('rule monitors', (inner) => monitors.run(inner));
    isMonitoring = true;
    try {
      const suspects = monitors.take();
      const areLost = await kernel.hasLostRules(suspects, signal);
      if (suspects === 'all') firewall.rulesChanged();
      if (!areLost) continue;
      await kernel.sync(signal);
    } catch (error) {
      failed(error, signal);
    }
    monitors.suspectAll();
  }
}
