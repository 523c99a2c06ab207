import type { Clock } from '../../../common/ports/clock.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { ManagerParts } from '../../../manager/parts.ts';
import { DiskWatch } from '../../../node/daemon/disk-watch.ts';
import { WarningWatch } from '../../../node/daemon/warning-watch.ts';
import type { Roles } from '../../../node/roles/roles.ts';
import type { NodeDescription } from '../../../proto/gen/objects.ts';
import { lastingFaults, type SimOptions } from '../runner/options.ts';

export interface NodeWarnings {
  readonly managerParts: Pick<ManagerParts, 'refusal' | 'warnings'>;
  describe(description: NodeDescription): Partial<NodeDescription>;
}

/** Watches a daemon's free disk space and reports its warnings, as `node/daemon` does. Only runs with a lasting fault have this. */
export function watchWarnings(
  parts: { options: SimOptions; disk: Disk; clock: Clock; log: Log },
  roles: () => Roles | undefined,
  failed: (error: unknown) => void,
): NodeWarnings | undefined {
  if (!lastingFaults.some((kind) => parts.options.faults.includes(kind))) return undefined;
  const space = new DiskWatch({ ...parts, path: '/' });
  const warnings = () => [space.shortage ?? [], roles()?.warnings ?? []].flat();
  const watch = new WarningWatch(parts.clock, warnings);
  const { signal } = new AbortController();
  space
    .poll()
    .then(() => space.run(signal))
    .catch(failed);
  watch.run(() => roles()?.agent?.describeAgain(), signal).catch(failed);
  return {
    managerParts: { refusal: () => space.refusal(), warnings },
    describe: ({ taskWarnings }) => ({
      warnings: watch.reported,
      taskWarnings: watch.onlyReported(taskWarnings),
    }),
  };
}
