// Which services run a database server on which directory, and whether that is known or guessed.
import { runsOnlyTools, serverOfImage } from '../../../../common/pure/volumes/databases.ts';
import { splitImageReference } from '../../../../common/pure/images/image-reference.ts';
import { containerPathOf } from '../../../../common/pure/volumes/image-volumes.ts';
import type { Mount, ServiceSpec } from '../../../../proto/gen/specs.ts';
import { stackOf } from '../../../stacks/rules/stack.ts';
import { isJobSpec } from '../../../store/job.ts';
import type { StoreView } from '../../../store/view.ts';
import { cleanPath } from '../policy.ts';
import { isAtOrBelow, seenDatabases } from './seen-databases.ts';
import {
  commonMounts,
  databaseByFiles,
  databaseBySpec,
  directoryOf,
  replicasAtMost,
  volumeOf,
} from './writers.ts';

/** A directory that a service writes to, and on which it might run a server. */
export interface Candidate {
  readonly spec: ServiceSpec;
  readonly mount: Mount;
  readonly directory: string;
  /** Undefined if nothing points to a server. SQLite has none, and its processes lock the file. */
  readonly database: string | undefined;
  /** A node has seen the server, or a known image starts it. Otherwise `database` is guessed from the path. */
  readonly isCertain: boolean;
  /** The server's directory in the container, if a node has seen it. */
  readonly seenAt: string | undefined;
}

/** Two servers on one directory. */
export interface Rivalry {
  readonly volume: string;
  readonly database: string;
  readonly isCertain: boolean;
}

/** Without `serviceId`, only the spec counts. */
export function candidatesOf(
  view: StoreView,
  spec: ServiceSpec,
  serviceId: string = '',
): readonly Candidate[] {
  const { image = '', env = [], mounts = [] } = spec.task?.container ?? {};
  if (isJobSpec(spec) || replicasAtMost(spec) === 0 || runsNoServer(spec)) return [];
  const servers =
    serviceId === '' ? [] : seenDatabases(view, serviceId).filter(({ isServer }) => isServer);
  const targets = mounts.map(({ target }) => containerPathOf(target)).toSorted();
  return commonMounts(spec)
    .filter(({ source }) => !source.includes('{{'))
    .map((mount) => {
      const target = containerPathOf(mount.target);
      const seen = servers.find(
        ({ path }) => targets.findLast((one) => isAtOrBelow(path, one)) === target,
      );
      const guess = withServer(databaseBySpec(spec, mount));
      const prefix = `PGDATA=${target}/`;
      const below = env.find((one) => one.startsWith(prefix))?.slice(prefix.length) ?? '';
      return {
        spec,
        mount,
        directory: cleanPath(`${directoryOf(mount)}/${below}`),
        database: seen?.database ?? guess,
        isCertain:
          seen !== undefined ||
          (guess !== undefined && guess === serverOfImage(image, wordsOf(spec))),
        seenAt: seen?.path,
      };
    });
}

/** True for a service that runs only file tools and clients. */
export function runsNoServer(spec: ServiceSpec): boolean {
  return runsOnlyTools(spec.task?.container?.image ?? '', wordsOf(spec));
}

/** The most certain rivalry between the candidates of two services. */
export function rivalryOf(
  view: StoreView,
  own: readonly Candidate[],
  others: readonly Candidate[],
): Rivalry | undefined {
  const all = own.flatMap((one) =>
    others
      .filter(({ directory, spec }) => directory === one.directory && spec.name !== one.spec.name)
      .flatMap(
        (other) => (one.isCertain ? judge(view, one, other) : judge(view, other, one)) ?? [],
      ),
  );
  return all.find(({ isCertain }) => isCertain) ?? all[0];
}

/** If either is a certain server, `first` is. */
function judge(view: StoreView, first: Candidate, second: Candidate): Rivalry | undefined {
  if (usesOwnSubdirectory(first, second) || usesOwnSubdirectory(second, first)) return undefined;
  const files = withServer(databaseByFiles(view, first.spec, first.mount));
  const database = first.database ?? second.database ?? files;
  if (database === undefined) return undefined;
  const found = { volume: volumeOf(first.spec, first.mount), database };
  const areBothNamed = first.database !== undefined && second.database !== undefined;
  const isAcrossStacks = stackOf(first.spec) !== stackOf(second.spec);
  // Within a project, an application and its worker may share a directory that holds a dump.
  const hasEvidence = first.isCertain || (files !== undefined && (isAcrossStacks || areBothNamed));
  const isServerToo = second.isCertain || isTwin(first, second) || (isAcrossStacks && areBothNamed);
  if (hasEvidence && isServerToo) return { ...found, isCertain: true };
  const isAtSamePath = first.mount.target === second.mount.target;
  return areBothNamed || (first.isCertain && isAtSamePath)
    ? { ...found, isCertain: false }
    : undefined;
}

/** True for a server that a setting, which the other service lacks, sends below the common directory. */
function usesOwnSubdirectory({ seenAt, mount, spec }: Candidate, other: Candidate): boolean {
  if (seenAt === undefined || seenAt === containerPathOf(mount.target)) return false;
  if (other.seenAt !== undefined)
    return seenAt.slice(mount.target.length) !== other.seenAt.slice(other.mount.target.length);
  const names = (one: ServiceSpec): boolean =>
    [...wordsOf(one), ...(one.task?.container?.env ?? [])].some((text) => text.endsWith(seenAt));
  return mount.target === other.mount.target && names(spec) && !names(other.spec);
}

/** True for the same program at the same path, and for the same service in another stack, whose built image has another name. */
function isTwin(one: Candidate, other: Candidate): boolean {
  const same = (read: (spec: ServiceSpec) => string): boolean =>
    read(one.spec) === read(other.spec);
  const isAtSamePath = one.mount.target === other.mount.target;
  const hasSameCommand = same((spec) => wordsOf(spec).join(' '));
  if (same((spec) => spec.name.slice(stackOf(spec).length))) return isAtSamePath || hasSameCommand;
  return (
    isAtSamePath &&
    hasSameCommand &&
    same(({ task }) => splitImageReference(task?.container?.image ?? '').name)
  );
}

export function withServer(database: string | undefined): string | undefined {
  return database === 'SQLite' ? undefined : database;
}

function wordsOf({ task }: ServiceSpec): readonly string[] {
  return [...(task?.container?.command ?? []), ...(task?.container?.args ?? [])];
}
