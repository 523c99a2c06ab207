import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import { encryptedTunnelDevice, tunnelDevice } from '../../common/pure/net/data-plane.ts';
import { errorOf } from '../../common/run/failures.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { needsKernelState, type NodePlan } from '../dataplane/kernel/node-plan.ts';
import { wireGuardDevice } from '../dataplane/kernel/wireguard-plan.ts';
import type { HostFiles } from './host-files.ts';
import { KernelTools } from './kernel-tools.ts';
import { networkRulesCheckMs } from './limits.ts';
import type { CountRepairs } from './metrics.ts';

/** Mean time between repairs, so that a program which insists on its own value cannot keep the daemon busy. */
const repairGapMs = 100;
/** Repairs in a row without a pause. A strict device drops traffic and the peers' probes. */
const repairBurst = 20;

interface ReversePathParts {
  readonly files: HostFiles;
  readonly commands: Commands;
  readonly clock: Clock;
  readonly countRepairs: CountRepairs;
}

/** Undoes strict `rp_filter` on Shoal's devices as soon as it is written. Starts no process unless it repairs. */
export class ReversePathWatch {
  readonly #changed = new Wakeup();
  #plan: NodePlan | undefined;

  /** Call this with each plan that is applied to the kernel. */
  planned(plan: NodePlan): void {
    if (plan !== this.#plan) this.#changed.notify();
    this.#plan = plan;
  }

  async run(
    { files, commands, clock, countRepairs }: ReversePathParts,
    signal: AbortSignal,
  ): Promise<void> {
    const tools = new KernelTools(commands);
    const pathOf = (device: string): string => `/proc/sys/net/ipv4/conf/${device}/rp_filter`;
    let nextRepairMs = -Infinity;
    while (!signal.aborted) {
      const devices = this.#plan ? routedDevices(this.#plan) : [];
      const isStrict = (device: string): boolean => /^[01]$/m.test(files.read(pathOf(device)));
      // A device that was created again has a new file, so each plan is watched again.
      using _watch = files.watch(devices.map(pathOf), () => {
        this.#changed.notify();
      });
      const strict = devices.filter(isStrict);
      if (strict.length > 0) {
        const settings = strict.map((device) => `net.ipv4.conf.${device}.rp_filter=2`);
        // The next reconcile pass meets the same failure and reports it.
        const error = await errorOf(
          tools.output('sysctl', ['-e', '-w', ...settings], signal),
          signal,
        );
        if (error === undefined) countRepairs('sysctl', settings.length);
        const nowMs = clock.nowMs();
        nextRepairMs = Math.max(nextRepairMs, nowMs - repairBurst * repairGapMs) + repairGapMs;
        if (nextRepairMs > nowMs) await clock.sleep(nextRepairMs - nowMs, signal);
      }
      // The watch misses a write through another mount of /proc.
      for (let isDue = false; !isDue;) {
        const durationMs = pollDelayMs(clock, networkRulesCheckMs);
        isDue =
          (await this.#changed.waitUpTo({ clock, durationMs, signal })) || devices.some(isStrict);
      }
    }
  }
}

/** The devices of the plan that carry overlay traffic. */
function routedDevices(plan: NodePlan): string[] {
  if (!needsKernelState(plan)) return [];
  return [
    ...(plan.tunnel === undefined ? [] : [tunnelDevice]),
    ...(plan.canEncrypt ? [encryptedTunnelDevice, wireGuardDevice(plan.nodeId)] : []),
    ...plan.networks.values().map(({ bridge }) => bridge),
  ];
}
