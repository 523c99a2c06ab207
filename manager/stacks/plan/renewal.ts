// `compose pull` for a database that `down` has removed.
import { Table } from '../../../proto/gen/objects.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import type { Change } from '../../proposer/submit.ts';
import { dataRecord } from '../data/rules/data-record.ts';
import { databaseData } from '../data/rules/database-changes.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import { memoryDraft } from '../release/data-steps.ts';

/** Forgets the digests of the removed services that the project pulls. Undefined if there are none. */
export function renewalChange(
  view: StoreView,
  name: string,
  { services }: Project,
): Change<void> | undefined {
  const stack = view.row(Table.stacks, name);
  const pulled = services
    .filter(({ pull, spec }) => pull && !serviceNamed(view, spec.name))
    .flatMap(({ spec }) => databaseData(view, dataRecord(view, name), spec)?.mount ?? [])
    .filter(({ pinnedImage }) => pinnedImage !== '');
  if (!stack?.memory.data || pulled.length === 0) return undefined;
  const mounts = stack.memory.data.mounts.map((one) =>
    pulled.some(({ service }) => service === one.service) ? { ...one, pinnedImage: '' } : one,
  );
  const data = { ...stack.memory.data, mounts };
  return { ...memoryDraft(stack, { data }), result: undefined };
}
