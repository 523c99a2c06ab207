import {
  databaseAtPath,
  pgdataIn,
  usualDirectory,
} from '../../../common/pure/volumes/databases.ts';
import type { DataMount } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { copiesOf } from '../rules/copies.ts';
import { isAtOrBelow } from '../rules/databases/seen-databases.ts';
import type { Transition } from './transition.ts';

/** The directory to which the `PGDATA` of the service, or else of its image, no longer points; empty if there is none. */
export function leftPgdata(transition: Transition, spec: ServiceSpec, old: DataMount): string {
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
