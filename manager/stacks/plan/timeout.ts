import type { StackPlan } from '../../../proto/http/stacks.ts';
import type { Planned } from './plan.ts';

/** Warns of each service whose old task may take longer to stop than an explicit timeout allows. */
export function withTimeoutWarnings({ plan, services }: Planned, seconds: number): StackPlan {
  const warnings = services.flatMap(({ name, before, downtime }) => {
    const grace = (before?.current.spec.task?.container?.stopGracePeriodNs ?? 0) / 1e9;
    if (seconds <= 0 || grace < seconds || downtime === 'none') return [];
    const Message = `its old task may take ${grace} s to stop (stop_grace_period), but the release fails after ${seconds} s. Without a timeout, the release waits for the stop`;
    return { Service: name, Message };
  });
  return { ...plan, Warnings: [...plan.Warnings, ...warnings] };
}
