// Data that a service has or had at a path, and no longer finds there.
import {
  databaseAtPath,
  pgdataIn,
  usualDirectory,
} from '../../../common/pure/volumes/databases.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { Table, type DataMount } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  dataOfSpec,
  entriesFor,
  isData,
  isStored,
  mountsOf,
  placeOf,
  writtenBy,
} from '../../stacks/data/rules/data-record.ts';
import { otherOwnerOf } from '../../stacks/data/rules/stack-volumes.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { isHostPath } from '../rules/policy.ts';
import { disposablePaths, imageVolumesOf } from '../rules/slots.ts';
import {
  askToLeave,
  databaseOf,
  formerData,
  isMountedBy,
  isObserved,
  whereIs,
} from './left-data.ts';
import {
  declaredPaths,
  membersOf,
  type DataFinding,
  type ServiceChange,
  type Transition,
} from './transition.ts';
import { copiesOf } from '../rules/copies.ts';
import { isAtOrBelow } from '../rules/databases/seen-databases.ts';

/** How a service comes to lack `old`. */
type Loss = { readonly old: DataMount } & (
  | { readonly cause: 'unmounted' | 'mode' | 'undeclared' }
  /** `by` is the data that is mounted instead, or the path of the image's new `VOLUME`. */
  | { readonly cause: 'replaced' | 'moved'; readonly by: string }
  | { readonly cause: 'pgdata'; readonly directory: string }
);

/** Compares each service with the record of its data. */
export function* hiddenData(transition: Transition): Iterable<DataFinding> {
  const { view, kind, services, stack } = transition;
  if (stack === '') return;
  const former = formerData(transition);
  for (const change of services) {
    const { action, before, spec } = change;
    if (action === 'unchanged' || action === 'orphan') continue;
    const had = before ? dataOfSpec(view, before.current.spec) : entriesFor(former, spec);
    for (const old of had) {
      const loss: Loss | undefined =
        action === 'remove' ? { old, cause: 'unmounted' } : lossOf(transition, spec, old, had);
      const finding =
        loss && (kind === 'automatic-rollback' ? undone : asked)(transition, change, loss, had);
      if (finding !== undefined) yield finding;
    }
  }
}

function lossOf(
  transition: Transition,
  spec: ServiceSpec,
  old: DataMount,
  had: readonly DataMount[],
): Loss | undefined {
  const next = mountsOf(spec).find(({ target }) => containerPathOf(target) === old.target);
  if (next && (old.isOfImage ? next.source !== '' : isData(spec, next))) {
    if (placeOf(next) !== old.place) return { old, cause: 'replaced', by: placeOf(next) };
  } else if (!old.isOfImage) return old.volume === '' ? undefined : { old, cause: 'unmounted' };
  else if (disposablePaths(spec).includes(old.target)) return undefined;
  else if (!imageVolumesOf(transition.view, spec).some(({ name }) => name === old.volume))
    return { old, cause: next ? 'unmounted' : 'mode' };
  else if (isDeclared(transition, spec, old) === false) return { old, cause: 'undeclared' };
  const by = movedVolume(transition, spec, old, had);
  if (by !== undefined) return { old, cause: 'moved', by };
  const directory = leftPgdata(transition, spec, old);
  const holders = had.map(({ target }) => target).filter((one) => isAtOrBelow(directory, one));
  return holders.toSorted().at(-1) === old.target ? { old, cause: 'pgdata', directory } : undefined;
}

/** An automatic rollback does not wait to learn the old image. The stored record says what the service had before the release. */
function isDeclared(
  transition: Transition,
  spec: ServiceSpec,
  old: DataMount,
): boolean | undefined {
  const { view, stack, kind } = transition;
  const record =
    kind === 'automatic-rollback' ? view.row(Table.stacks, stack)?.memory.data : undefined;
  return (
    declaredPaths(transition, spec)?.includes(old.target) ??
    record?.mounts.some(({ volume }) => volume === old.volume)
  );
}

/** A `VOLUME` of a new image that covers a part of the mounted data, or takes the place of its path. */
function movedVolume(
  transition: Transition,
  spec: ServiceSpec,
  old: DataMount,
  had: readonly DataMount[],
): string | undefined {
  const was = transition.images?.get(old.image)?.paths;
  const is = declaredPaths(transition, spec) ?? [];
  const known = [
    ...[...had, ...mountsOf(spec)].map(({ target }) => containerPathOf(target)),
    ...disposablePaths(spec),
    ...(was ?? []),
  ];
  const added = is.filter((path) => !known.includes(path));
  if (added.length === 0) return undefined;
  // An application chooses the path of its SQLite file, whatever its image declares.
  const hasServer = (databaseOf(transition.view, spec, old) ?? 'SQLite') !== 'SQLite';
  const isGivenUp = (hasServer || was?.includes(old.target) === true) && !is.includes(old.target);
  return added.find((path) => isGivenUp || path.startsWith(`${old.target}/`));
}

function asked(
  transition: Transition,
  change: ServiceChange,
  loss: Loss,
  had: readonly DataMount[],
): DataFinding | undefined {
  const { view } = transition;
  const { name: service, action, before, spec } = change;
  const { old, cause } = loss;
  const database = databaseOf(view, before?.current.spec ?? spec, old);
  const question = askToLeave(view, change, old, lossText(transition, change, loss, database));
  if (cause === 'unmounted' && (action === 'remove' || database === undefined)) {
    if (old.volume === '' || isStillMounted(transition, old)) return undefined;
    if (action !== 'remove' && isObserved(view, old.volume))
      // A rollback may take away the mount that the bad release has added.
      return transition.kind === 'rollback' && !gainsData(spec, had)
        ? { ...question, effect: 'warn' }
        : question;
    const text = `no service of the project mounts ${old.place} any more; its data stays`;
    return { effect: 'warn', service, text };
  }
  if (before === undefined || ['undeclared', 'moved', 'pgdata'].includes(cause)) return question;
  const written = mountsOf(before.current.spec).find(
    (one) => containerPathOf(one.target) === old.target,
  );
  const kind = cause === 'mode' ? 'mode-volume' : 'mount';
  return { ...question, effect: 'ask', id: `${kind}/${service}/${(written ?? old).target}` };
}

/** Tells a mount that was renamed on both sides from one that was only deleted. */
function gainsData(spec: ServiceSpec, had: readonly DataMount[]): boolean {
  return writtenBy(spec).some(
    (one) => isData(spec, one) && !had.some(({ place }) => place === placeOf(one)),
  );
}

function isStillMounted({ services }: Transition, old: DataMount): boolean {
  return isMountedBy(
    services.filter(({ action }) => action !== 'remove'),
    old,
  );
}

function lossText(
  transition: Transition,
  { name, before, spec }: ServiceChange,
  loss: Loss,
  database: string | undefined,
): string {
  const { target, place, volume, isOfImage } = loss.old;
  const without = `start without its ${database ? `${database} ` : ''}data in ${target}`;
  const stays = `That data stays in ${whereIs(transition.view, loss.old)}.`;
  switch (loss.cause) {
    case 'replaced': {
      const fate = volume === '' && !isHostPath(place) ? 'is not copied' : 'is kept but not copied';
      return `${name} gets ${loss.by} at ${target}, in place of ${place}, whose data ${fate}.${before ? '' : ' To keep using that data, undo the change to the mount.'}${isOfImage ? copyAdvice(transition, spec, loss.by) : ''}`;
    }
    case 'pgdata':
      return `${name} may start without its PostgreSQL data in ${loss.directory}, because its PGDATA changes. To keep using that data, set PGDATA to that path. ${stays}`;
    case 'unmounted': {
      const outer = writtenBy(spec).find((one) => isAtOrBelow(target, one.target));
      if (outer && outer.target !== target && (database ?? 'SQLite') === 'SQLite')
        return `${name} no longer mounts ${place}, and will ${without} unless you have copied it into the mount at ${outer.target}. ${stays}`;
      return `${name} will ${without}, because it no longer mounts ${place} there. That data is not deleted.`;
    }
    case 'mode':
      return `In its new mode, ${name} starts without its data in ${target}, a VOLUME of its image. ${stays}`;
    case 'undeclared':
      return `${name} would ${without}: its new image has no VOLUME there. ${stays}`;
    case 'moved':
      return `${name} may ${without}: its new image has a separate VOLUME at ${loss.by}. ${stays}`;
  }
}

/** An import would overwrite what the volume of `place` already has. */
function copyAdvice({ view }: Transition, spec: ServiceSpec, place: string): string {
  const volume = dataOfSpec(view, spec).find((one) => one.place === place)?.volume ?? place;
  if (copiesOf(view, volume).some(({ copy }) => copy.database !== ''))
    return ` The service returns to the earlier data in ${volume}.`;
  if (isObserved(view, volume)) return ` The service gets the files that ${volume} already has.`;
  return ' To copy it, first scale the service to 0 and use "shoal volume export" and "import".';
}

/** Names what the failed version may have written. A volume that never had a task does not exist. */
function undone(
  transition: Transition,
  change: ServiceChange,
  { old, cause }: Loss,
): DataFinding | undefined {
  const { view } = transition;
  if (!isStored(view, old.volume) || (cause === 'unmounted' && isStillMounted(transition, old)))
    return undefined;
  const remedy = isHostPath(old.volume)
    ? ''
    : ` ("shoal volume export ${shellQuote(old.volume)} FILE" saves it)`;
  const text = `the rollback hides what ${change.name} wrote to ${old.target}, which stays in ${whereIs(view, old)}${remedy}`;
  const question = askToLeave(view, change, old, text);
  // Most added services that fail have written nothing.
  return change.action === 'remove' && question.effect === 'warn' ? undefined : question;
}

/** Warns of a newly mounted volume that another stack counts as its own. */
export function* foreignVolumes(transition: Transition): Iterable<DataFinding> {
  const { view, stack } = transition;
  for (const { name: service, spec, before } of stack === '' ? [] : membersOf(transition)) {
    for (const { source, volumeLabels: labels } of mountsOf(spec)) {
      const isNew = !mountsOf(before?.current.spec).some((old) => old.source === source);
      const owner = isNew && stackOf({ labels }) === stack && otherOwnerOf(view, stack, source);
      if (owner)
        yield {
          effect: 'warn',
          service,
          text: `the volume ${source} also belongs to the stack ${owner}`,
        };
    }
  }
}

/** The directory to which the `PGDATA` of the service, or else of its image, no longer points; empty if there is none. */
function leftPgdata(transition: Transition, spec: ServiceSpec, old: DataMount): string {
  const { image = '', env } = spec.task?.container ?? {};
  if (pgdataIn(env) === old.pgdata && image === old.image) return '';
  const ofImage = (name: string): string => transition.images?.get(name)?.pgdata ?? '';
  const was = old.pgdata || ofImage(old.image) || likelyDirectory(transition, old);
  const is = pgdataIn(env) || ofImage(image) || (old.pgdata && usualDirectory(image, []));
  return is === '' || is === was ? '' : was;
}

function likelyDirectory({ view }: Transition, { volume, place, target }: DataMount): string {
  const file = copiesOf(view, volume)
    .map(({ copy }) => `${volume}/${copy.databaseFile}`)
    .find((path) => path.endsWith('/PG_VERSION') && isAtOrBelow(path, place));
  if (file !== undefined) return target + file.slice(place.length, file.lastIndexOf('/'));
  return databaseAtPath(target) === 'PostgreSQL' ? target : '';
}
