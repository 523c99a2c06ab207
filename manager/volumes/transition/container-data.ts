// Changes that would delete a database which lies in a container.
import { isExcludedBy } from '../../lifecycle/fitness.ts';
import { acceptCommand, mayLoseContainers, whyKept } from '../../lifecycle/kept-database.ts';
import { mountsOf } from '../../stacks/data/rules/data-record.ts';
import { joinedServiceIds } from '../../specs/services/shares.ts';
import { isLive } from '../../store/task-state.ts';
import {
  containerCause,
  containerDatabases,
  isAtOrBelow,
  type ContainerDatabase,
} from '../rules/databases/seen-databases.ts';
import { tasksMounting, volumeRow } from '../rules/users.ts';
import { replicasAtMost } from '../rules/databases/writers.ts';
import type { DataFinding, ServiceChange, Transition } from './transition.ts';

/** Repeats the risk of a database in a container, and asks before that container goes. It may be a cache, so nothing is refused. */
export function* containerData(transition: Transition): Iterable<DataFinding> {
  const { view, services } = transition;
  for (const change of services) {
    const { name: service, before, spec } = change;
    if (before === undefined) continue;
    const isSecond = replicasAtMost(before.current.spec) === 1 && replicasAtMost(spec) > 1;
    // A rollback only returns to replicas that the user has had before.
    const forks = isSecond && transition.kind !== 'rollback';
    for (const found of containerDatabases(view, before, spec)) {
      const { database, path, mount } = found;
      const isGuarded = !mount && !mayLoseContainers(view, before);
      if (isGuarded && endsContainers(transition, change)) {
        const text = lossText(change, found);
        yield { effect: 'ask', id: `container/${service}/${path}`, service, text };
      } else if (isGuarded && forks) {
        const text = `${service} keeps its ${database} data in ${path}, inside its container, so each replica would have its own. If you intend that, run "${acceptCommand(spec.name)}".`;
        yield { effect: 'ask', id: `fork/${service}/${path}`, service, text };
      } else if (!mount || mountsOf(spec).some(({ target }) => target === mount.target))
        yield { effect: 'warn', service, text: `it ${containerCause(found)}: see "shoal risk ls"` };
    }
  }
}

function lossText({ name, spec }: ServiceChange, found: ContainerDatabase): string {
  const { database, path, directory } = found;
  const loss = `${name} will LOSE the ${database} data in ${path}, which lies in its container`;
  const mounted = mountsOf(spec).find(({ target }) => isAtOrBelow(path, target));
  return mounted
    ? `${loss}, unless you have copied it into the new mount at ${mounted.target}.`
    : `${loss}. To keep it, first stop the service, copy ${directory} into the project with "shoal compose cp", and mount that copy. If it may always be lost, run "${acceptCommand(spec.name)}".`;
}

/** Refuses a move or a restore, because it replaces the containers that mount the volumes. */
export function* stoppedContainers({ view, volumes = [] }: Transition): Iterable<DataFinding> {
  const text = volumes
    .flatMap((name) => tasksMounting(view, name, volumeRow(view, name)?.home.nodeId ?? ''))
    .map((task) => whyKept(view, task))
    .find(Boolean);
  if (text !== undefined) yield { effect: 'refuse', service: '', text };
}

/** A container also goes with one whose namespaces it shares, and when new constraints exclude its node. */
function endsContainers({ view, services }: Transition, change: ServiceChange): boolean {
  const { before, spec, action } = change;
  if (before === undefined) return false;
  const ids = [change.id, ...joinedServiceIds(view, spec)];
  const nodes = view
    .tasksOfService(before.id)
    .filter(isLive)
    .flatMap(({ nodeId }) => view.node(nodeId) ?? []);
  return (
    action === 'remove' ||
    services.some(({ id, restarts }) => restarts && ids.includes(id)) ||
    replicasAtMost(spec) < replicasAtMost(before.current.spec) ||
    nodes.some(
      (node) =>
        isExcludedBy({ ...before.current, spec }, node) && !isExcludedBy(before.current, node),
    )
  );
}
