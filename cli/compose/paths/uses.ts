import type { ComposeModel, ComposeMount, ComposeService } from '../model.ts';
import type { Place } from '../translate/findings.ts';
import type { PathClass } from './classify.ts';
import { isWithin, relativePath } from './disk.ts';

export interface ProjectSource {
  readonly model: ComposeModel;
  /** The services without the flags of a one-off, if `model` has those. */
  readonly declaredServices?: ComposeModel['services'];
  readonly directory: string;
  /** True if the Compose file wrote this path as a relative one. */
  readonly isRelativeSource: (path: string) => boolean;
  /** The paths that any service mounts for writing, also one whose profile is not active. */
  readonly writtenSources?: readonly string[];
}

/** One service's mount of a path of the project. */
export interface Use {
  readonly service: string;
  readonly mount: ComposeMount;
  readonly source: string;
  readonly place: Place;
  readonly declared: PathClass | undefined;
  /** The Compose file mounts only a directory around the path. */
  readonly isAdded?: boolean;
}

export function isWriter({ mount }: Use): boolean {
  return mount.read_only !== true;
}

/** Lists the bind mounts that are relative or lie in the project's directory. All others are paths of the host. */
export function projectUses(
  { model, directory, isRelativeSource }: ProjectSource,
  root: Place,
): Use[] {
  return Object.entries(model.services).flatMap(([service, definition]) => {
    const place = root.at('services', service);
    const declared = declaredClasses(definition, place.at('x-shoal', 'mounts'));
    const unused = new Set(declared.keys());
    const uses = (definition.volumes ?? []).flatMap((mount, index): Use[] => {
      const source = (mount.source ?? '').replace(/(?<=.)\/+$/, '');
      const isOwn =
        isRelativeSource(mount.source ?? '') || (directory !== '/' && isWithin(source, directory));
      if (mount.type !== 'bind' || !isOwn) return [];
      const path = relativePath(source, directory);
      unused.delete(path);
      return [
        { service, mount, source, place: place.at('volumes', index), declared: declared.get(path) },
      ];
    });
    for (const path of unused)
      place.at('x-shoal', 'mounts').refused(`the service does not mount ${path}`);
    return uses;
  });
}

function declaredClasses(service: ComposeService, place: Place): Map<string, PathClass> {
  const { mounts = {} } = (service['x-shoal'] ?? {}) as { readonly mounts?: object | null };
  const classes = new Map<string, PathClass>();
  for (const [path, value] of Object.entries(mounts ?? {}) as [string, unknown][]) {
    const clean = (/^\.\.?(?:\/|$)/.test(path) ? path : `./${path}`).replace(/\/+$/, '');
    if (value === 'config' || value === 'data' || value === 'empty') classes.set(clean, value);
    else if (value !== 'disposable')
      place.at(path).refused('it must be config, data, empty or disposable');
  }
  return classes;
}
