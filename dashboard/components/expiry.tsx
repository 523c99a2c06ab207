import type { VNode } from 'preact';

import type { StackPreview } from '../../proto/http/previews.ts';
import { TimeUntil } from './time-ago.tsx';

/** Says that a stack is a preview, and when it is removed. */
export function Expiry({ preview }: { readonly preview: StackPreview }): VNode {
  if (preview.State === 'removing') return <>Preview, expired and being removed</>;
  if (preview.State === 'suspended') return <>Preview, expiry suspended by a restore</>;
  return (
    <>
      Preview, expires <TimeUntil time={preview.ExpiresAt} />
    </>
  );
}
