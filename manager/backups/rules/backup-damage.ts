// What is damaged in the backups, and what users can do about it.
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { BackupChecks, CheckedRepository } from '../../../proto/gen/objects.ts';
import { checkedRepository, isDamaged } from './backup-checks.ts';
import { backupRepository, clusterTarget } from './backups.ts';
import type { StoreView } from '../../store/view.ts';

const filesNamedMax = 3;

/** What is damaged. Empty if nothing is. */
export function describeDamage(checks: BackupChecks | undefined): string {
  const latest = (checks?.repositories ?? [])
    .filter(({ affectsLatest }) => affectsLatest)
    .slice(0, 1)
    .map(({ kind }) =>
      kind === 'log'
        ? "the database's current log is broken"
        : 'the latest backup cannot be restored',
    );
  const ofEach = (checks?.repositories ?? []).filter(isDamaged).flatMap((repository) => {
    const where = repository.kind === 'volume' ? '' : ` (in "${repository.kind}")`;
    return findingsOf(repository).map((finding) => finding + where);
  });
  return [...latest, ...ofEach].join('; ');
}

function findingsOf({ damage, loss, affectsLatest }: CheckedRepository): readonly string[] {
  const count = damage?.snapshots.length ?? 0;
  const which = `${count} ${affectsLatest ? '' : 'other '}${count === 1 ? 'snapshot needs' : 'snapshots need'}`;
  const findings = [
    loss,
    count === 0 ? '' : `${which} data that the storage has lost or corrupted`,
    damage?.obstacle ? `backups cannot upload lost data again: ${damage.obstacle}` : '',
  ].filter((text) => text !== '');
  return findings.length > 0 ? findings : ['its snapshot is not at the location'];
}

/** The argument of `shoal volume verify` and `repair`. */
export function targetArgument(target: string): string {
  return target === clusterTarget ? '--cluster' : shellQuote(target);
}

export function damageRemedy(checks: BackupChecks | undefined, target: string): string {
  const repair = `run "shoal volume repair ${targetArgument(target)}"`;
  const repositories = checks?.repositories ?? [];
  const damage = repositories.find((each) => each.damage?.obstacle)?.damage;
  if (damage?.appendOnly === true)
    return `allow deleting at the storage while you ${repair}, or choose another location with "shoal volume repository set"`;
  if (damage !== undefined && damage.corruptFiles.length > 0) {
    const files = damage.corruptFiles.slice(0, filesNamedMax).join(', ');
    const arePacks = damage.corruptFiles.every((file) => file.startsWith('data/'));
    const upgrade = arePacks ? ', or install restic 0.17 or newer' : '';
    return `move ${files} out of the repository's folder at the storage${upgrade}; then ${repair}`;
  }
  if (repositories.some((each) => each.affectsLatest && each.repositoryId === ''))
    return `bring back the repository's files, or move away what is left of its folder; then ${repair}`;
  return `find out why the storage loses data, such as by an expiry rule; then ${repair}`;
}

/** The kinds of content that the cluster's next backup stores again, although the location has their snapshots. */
export function damagedContents(view: StoreView): readonly ('image' | 'tree')[] {
  const checks = backupRepository(view)?.backups?.checks;
  return (['image', 'tree'] as const).filter(
    (kind) => checkedRepository(checks, `${kind}s`)?.affectsLatest === true,
  );
}
