// Which PostgreSQL has to read a volume's new content. The node compares that with the files before any task stops.
import { refused } from '../../../common/pure/errors.ts';
import { whyUnreadable } from '../../../common/pure/volumes/database-versions.ts';
import type { BackupSnapshot, VersionGuard } from '../../../proto/gen/backups.ts';
import { Table, type VolumeOperation } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import {
  dataOfSpec,
  dataRecord,
  knownImages,
  versionOf,
} from '../../stacks/data/rules/data-record.ts';
import { convertsItself, isPostgresData } from '../../stacks/postgres-upgrade/rules/upgrades.ts';
import { activeRelease, partsOf, stackOf } from '../../stacks/rules/stack.ts';
import { isJobSpec } from '../../store/job.ts';
import type { StoreView } from '../../store/view.ts';
import { possibleUsers } from '../../volumes/rules/users.ts';

/** Undefined unless a PostgreSQL of a known version uses the volume. The services of a copy do not exist yet. */
export function versionGuard(
  view: StoreView,
  name: string,
  { source, stack = '' }: Partial<VolumeOperation> = {},
): VersionGuard | undefined {
  if (source) {
    const row = view.row(Table.stacks, stack);
    const release = activeRelease(row);
    const [sourceStack] = row?.memory.copy?.sources ?? [];
    // A failed release that brings the old files back brings the old version back too.
    if (release === undefined || sourceStack === undefined) return undefined;
    const specs = partsOf(view, release).flatMap(({ spec }) => spec.service ?? []);
    return copyGuard(view, { name, from: source.name, sourceStack }, specs);
  }
  const server = serverOn(view, name);
  if (server === undefined) return undefined;
  const advice = `${server.name} runs PostgreSQL ${server.major}. Nothing was changed. To go back to the data's version, run "shoal service rm ${server.name}", repeat this command, and deploy that version. To only read a backup, deploy that version as a copy, with --data-from and --at`;
  return { majors: [server.major], advice };
}

/** A base records its image, so its refusal needs no download. @throws ShoalError `failedPrecondition` */
export function refuseOtherBase(view: StoreView, name: string, { base }: BackupSnapshot): void {
  const found = majorsOf(view, serverOn(view, name)?.stack ?? '', base?.image ?? '');
  const refusal = whyUnreadable(found, versionGuard(view, name));
  if (refusal) throw refused(refusal);
}

/** For a volume of `--data-from`. The release upgrades the copy only from the version that its source runs now. */
export function copyGuard(
  view: StoreView,
  { name, from, sourceStack }: Readonly<Record<'name' | 'from' | 'sourceStack', string>>,
  specs: readonly ServiceSpec[],
): VersionGuard | undefined {
  const server = serverOn(view, name, specs);
  if (server === undefined) return undefined;
  const { image = '' } =
    dataRecord(view, sourceStack).find((one) => one.volume === from && isPostgresData(one)) ?? {};
  // The copy's release learns the version of the source's image, which the source may not know.
  const [major = ''] = [server.stack, sourceStack].flatMap((one) => majorsOf(view, one, image));
  const upgraded = major !== '' && Number(major) < Number(server.major) ? [major] : [];
  const advice = `${server.name} runs PostgreSQL ${server.major}. Deploy the copy from a Compose file that has the data's version`;
  return { majors: [server.major, ...upgraded], advice };
}

/** Holds one entry if the image is known to be a PostgreSQL. */
export function majorsOf(view: StoreView, stack: string, image: string): readonly string[] {
  const version = versionOf(knownImages(view, stack), image);
  return /(?<=PostgreSQL )\d+/.exec(version) ?? [];
}

function serverOn(
  view: StoreView,
  name: string,
  specs: readonly ServiceSpec[] = possibleUsers(view, name).map(({ current }) => current.spec),
): Readonly<Record<'name' | 'stack' | 'major', string>> | undefined {
  for (const spec of specs.filter((one) => !isJobSpec(one) && !convertsItself(one))) {
    const stack = stackOf(spec);
    const [major] = majorsOf(view, stack, imageOf(spec));
    if (major && dataOfSpec(view, spec).some((one) => one.volume === name && isPostgresData(one)))
      return { name: spec.name, stack, major };
  }
  return undefined;
}
