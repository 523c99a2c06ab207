import { lifetimeText } from '../../../../common/pure/stacks/previews.ts';
import { parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type { PlannedPreview, StackPreview } from '../../../../proto/http/previews.ts';
import { humanDuration } from '../../../render/age.ts';

/** What a plan says about a preview. */
export function previewLines(stack: string, preview: PlannedPreview | undefined): string[] {
  if (preview === undefined) return [];
  const { State, ExpiresSeconds, Volumes, KeptVolumes } = preview;
  if (State === 'suspended')
    return [
      `! ${stack} is a preview, but a restore has suspended its expiry: --expires resumes it`,
    ];
  return [
    `! ${stack} is a preview: ${lifetimeText(ExpiresSeconds)} after its last deploy, it is removed with the volumes that it created ("shoal stack keep ${stack}" keeps it)`,
    ...Volumes.map((name) => `  volume ${name} is deleted then`),
    ...KeptVolumes.map(({ Name, Reason }) => `  volume ${Name} stays: ${Reason}`),
  ];
}

/** Such as `in 2 days`; empty for an ordinary stack. */
export function expiryText(preview: StackPreview | undefined, nowMs: number): string {
  if (preview?.State !== 'active') return preview?.State ?? '';
  const leftMs = (parseRfc3339(preview.ExpiresAt) ?? 0) - nowMs;
  return leftMs > 0 ? `in ${humanDuration(leftMs).toLowerCase()}` : 'now';
}
