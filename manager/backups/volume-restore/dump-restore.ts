// The plan for a restore whose snapshot is a dump.
import { refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import type { StoreView } from '../../store/view.ts';
import { isExtraDump } from '../rules/backup-method.ts';
import { dumpLoaderOf } from '../rules/dumps.ts';
import type { RestoreSet } from './restore-set.ts';

/** The volumes that the dump of another volume fills, with that dump. @throws ShoalError `failedPrecondition` for a dump that cannot be loaded */
export function filledByDumps(
  view: StoreView,
  set: RestoreSet,
): ReadonlyMap<string, BackupSnapshot> {
  const filled = new Map<string, BackupSnapshot>();
  for (const { name, snapshot } of set) {
    if (snapshot.fileName === '' || filled.has(name)) continue;
    const id = snapshot.id.slice(0, 8);
    if (isExtraDump(snapshot))
      throw refused(
        `snapshot ${id} is a dump that does not replace the files of ${name}: restore a snapshot of those, or load "shoal volume dump ${shellQuote(name)} ${id}" yourself`,
      );
    const loader = dumpLoaderOf(view, name);
    if (typeof loader === 'string') throw refused(loader);
    for (const row of loader.companions) filled.set(row.id, snapshot);
  }
  return filled;
}

export function dumpNotes(view: StoreView, set: RestoreSet): readonly string[] {
  if (set.every(({ snapshot }) => snapshot.fileName === '')) return [];
  const filled = filledByDumps(view, set);
  const unused = set.filter(({ name, snapshot }) => filled.has(name) && !snapshot.fileName);
  return [
    'The dump is first loaded into a new database. If that fails, nothing changes.',
    ...filled.keys().map((name) => `That database also replaces the content of ${name}.`),
    ...unused.map(
      ({ name, snapshot }) =>
        `${name} gets only the files of that database. Any others stay in its snapshot: see "shoal volume export ${shellQuote(name)} --snapshot ${snapshot.id.slice(0, 8)}".`,
    ),
  ];
}
