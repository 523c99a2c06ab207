import { formatRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type { Preview } from '../../../../proto/gen/objects.ts';
import type { StackPreview } from '../../../../proto/http/previews.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { isSuspended, rememberedVolumes } from '../../../volumes/rules/previews.ts';

export function expiryMsOf({ deployedAtMs, lifetimeMs }: Preview): number {
  return deployedAtMs + lifetimeMs;
}

export function isExpired(stack: StackRow | undefined): boolean {
  return (stack?.releases.preview?.removingSinceMs ?? 0) > 0;
}

/** False for other stacks, and for a preview of which `stack rm` has left nothing but images. */
export function isVisiblePreview(view: StoreView, stack: StackRow): boolean {
  const { preview, history } = stack.releases;
  if (preview === undefined) return false;
  return isExpired(stack) || history.length + rememberedVolumes(view, stack).length > 0;
}

export function previewView(view: StoreView, preview: Preview): StackPreview {
  const State = isSuspended(view, preview) ? 'suspended' : 'active';
  return {
    State: preview.removingSinceMs > 0 ? 'removing' : State,
    ExpiresSeconds: preview.lifetimeMs / 1000,
    ExpiresAt: formatRfc3339(expiryMsOf(preview)),
  };
}
