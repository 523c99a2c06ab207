import type { VNode } from 'preact';

import { ReleaseAction } from './release-action.tsx';

interface RollbackProps {
  readonly name: string;
  /** The release to return to. Without it, the release in progress is rolled back. */
  readonly to?: number | undefined;
}

export function Rollback({ name, to }: RollbackProps): VNode {
  return (
    <ReleaseAction
      label={to ? `Roll back to ${to}` : undefined}
      verb="Roll back"
      subject={to ? `${name} to release ${to}` : name}
      path={`/shoal/stacks/${encodeURIComponent(name)}/rollback`}
      request={{ To: to }}
    >
      Volumes and databases keep their current data, and migrations or other jobs do not run again.
    </ReleaseAction>
  );
}
