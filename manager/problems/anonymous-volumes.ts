import { anonymousVolumesIn } from '../../common/pure/image-volumes.ts';
import { mapInSteps, type Steps } from '../../common/pure/steps.ts';
import { Table, TaskState } from '../../proto/gen/objects.ts';
import { servicesOfStack } from '../releases/stack.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import type { Finding, ProblemSources } from './finding.ts';

/** Services of releases whose image declares a volume that they do not mount. Compose would keep its data across updates. */
export function* anonymousVolumeFindings({ view }: ProblemSources): Steps<readonly Finding[]> {
  const found = yield* mapInSteps(view.rows(Table.stacks), ({ id }) =>
    servicesOfStack(view, id)
      .filter(({ job }) => job === undefined)
      .flatMap((service) => findingOf(view, service) ?? []),
  );
  return found.flat();
}

function findingOf(view: StoreView, { id, current }: ServiceRow): Finding | undefined {
  const { name } = current.spec;
  for (const { reportedState, message, runningSinceMs } of view.tasksOfService(id)) {
    const paths = reportedState === TaskState.running ? anonymousVolumesIn(message) : undefined;
    if (paths === undefined) continue;
    return {
      kind: 'volume-anonymous',
      subject: { Type: 'service', ID: id, Name: name },
      cause: `service ${name} mounts nothing at ${paths}, where its image keeps data: each new task starts without that data`,
      remedy: `copy out what must stay, then list the path under the service's "volumes:" and deploy; or list it under "tmpfs:" if the data may be lost`,
      sinceMs: runningSinceMs,
    };
  }
  return undefined;
}
