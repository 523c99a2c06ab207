import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';

import { useSession } from '../api/session.ts';
import { stackHref } from '../model/route.ts';

/** The progress or result of each stop, start and restart of a stack. Every page shows them. */
export function StackRunNotices(): VNode {
  const { stackRuns } = useSession();
  useEffect(() => stackRuns.watch(), [stackRuns]);
  return (
    <>
      {[...stackRuns.notices.value].map(([name, { tone, text }]) => (
        <div
          key={name}
          class={`notice stack-run ${tone}`}
          role={tone === 'bad' ? 'alert' : 'status'}
        >
          <p>
            The stack <a href={stackHref(name)}>{name}</a> {text}
          </p>
          {tone !== 'busy' && (
            <button type="button" class="small" onClick={() => stackRuns.dismiss(name)}>
              Dismiss
            </button>
          )}
        </div>
      ))}
    </>
  );
}
