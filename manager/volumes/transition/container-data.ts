import { containerCause, containerDatabases } from '../rules/seen-databases.ts';
import { replicasAtMost } from '../rules/writers.ts';
import type { Finding, Transition } from './transition.ts';
import { riskId } from '../../../proto/http/risks.ts';
import { mountsOf } from '../../releases/data-record.ts';
import { Table } from '../../../proto/gen/objects.ts';

/** Repeats the risk of a database in a container, and asks before that container goes. It may be a cache, so nothing is refused. */
export function* containerData({ view, services }: Transition): Iterable<Finding> {
  for (const { name: service, before, spec, restarts, action } of services) {
    const accepted = view.row(Table.acceptedRisks, riskId('database-no-volume', spec.name));
    const mayBeLost = accepted?.spec.instance === before?.id;
    const shrinks = before && replicasAtMost(spec) < replicasAtMost(before.current.spec);
    for (const found of before ? containerDatabases(view, before, spec) : []) {
      const { database, path, directory, mount } = found;
      if (mount === undefined && !mayBeLost && (restarts || shrinks || action === 'remove')) {
        const text = `${service} will LOSE the ${database} data in ${path}, which lies in its container. To keep it, first stop the service, copy ${directory} into the project with "shoal compose cp", and mount that copy.`;
        yield { effect: 'ask', id: `container/${service}/${path}`, service, text };
      } else if (!mount || mountsOf(spec).some(({ target }) => target === mount.target))
        yield { effect: 'warn', service, text: `it ${containerCause(found)}: see "shoal risk ls"` };
    }
  }
}
