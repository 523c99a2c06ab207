import { newInspection } from '../../../proto/gen/backups.ts';
import { newRepositoryDamage } from '../../../proto/gen/objects.ts';

/** The result of an `inspect` job on a scripted repository. With `hasWrongIndex` all its snapshots are damaged, and the job clears that flag unless `refusesRepair`. A log's repository names its bases in `withHole` and `broken`. */
export function fakeInspection(repository, { expected, remove, known, bases }) {
  if (known.corruptFiles.length > 0)
    Object.assign(repository, { hasWrongIndex: true, corruptFiles: [] });
  const ids = repository.snapshots.map(({ id }) => id);
  if (repository.hasWrongIndex) repository.damaged = ids.map((id) => id.slice(0, 8));
  repository.hasWrongIndex &&= repository.refusesRepair;
  const snapshots = (repository.damaged ?? []).filter((id) => !remove.includes(id));
  repository.damaged = snapshots;
  const refusal = repository.hasWrongIndex ? { obstacle: 'refused', appendOnly: true } : {};
  return newInspection({
    repositoryId: repository.id ?? 'first',
    missing: expected.filter((id) =>
      bases ? repository.withHole?.includes(id) : !ids.includes(id),
    ),
    incomplete: expected.filter((id) => (repository.broken ?? snapshots).includes(id.slice(0, 8))),
    damage: snapshots.length === 0 ? undefined : newRepositoryDamage({ snapshots, ...refusal }),
  });
}
