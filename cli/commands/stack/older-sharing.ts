import { HookLabel, ShareLabel } from '../../../common/pure/labels.ts';
import type { ReleaseRequest } from '../../../proto/http/release-request.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import { CliError } from '../context.ts';

const keys = {
  network_mode: ShareLabel.network,
  ipc: ShareLabel.ipc,
  pid: ShareLabel.pid,
  volumes_from: ShareLabel.volumes,
  post_start: HookLabel.post_start,
};

/** An older daemon would only warn about these labels, and run a service outside its VPN. @throws CliError */
export function checkSharingSupport({ Services }: ReleaseRequest, plan: StackPlan): void {
  if (plan.SupportsSharing === true) return;
  for (const { Name, Spec } of Services) {
    const [key] =
      Object.entries(keys).find(([, label]) => Object.hasOwn(Spec['Labels'] ?? {}, label)) ?? [];
    if (key !== undefined)
      throw new CliError(
        `services.${Name}.${key} needs a newer version of Shoal on every manager: upgrade all managers`,
      );
  }
}
