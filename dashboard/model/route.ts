export type Section =
  | 'overview'
  | 'stacks'
  | 'services'
  | 'nodes'
  | 'volumes'
  | 'jobs'
  | 'routes'
  | 'secrets'
  | 'map'
  | 'timeline';

/** The page that the address's fragment names: `#/SECTION` or `#/SECTION/ID`. */
export interface Route {
  readonly section: string;
  /** Pages look it up in a list from the manager, and never put it into a request's path. */
  readonly id: string;
}

export function hrefOf(section: Section, id?: string): string {
  return id === undefined ? `#/${section}` : `#/${section}/${id}`;
}

/** A label can give a stack any name. */
export function stackHref(name: string): string {
  return namedHref('stacks', name);
}

/** The address of something whose name may have any character, such as a host path. */
export function namedHref(section: Section, name: string): string {
  return hrefOf(section, encodeURIComponent(name));
}

/** The name that `namedHref` encoded. A malformed one is taken as it is. */
export function nameOf({ id }: Route): string {
  try {
    return decodeURIComponent(id);
  } catch {
    return id;
  }
}

export function parseRoute(fragment: string): Route {
  const [, section, id = ''] = fragment.split('/');
  return { section: section || 'overview', id };
}
