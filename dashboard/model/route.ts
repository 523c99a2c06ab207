export type Section = 'overview' | 'stacks' | 'services' | 'nodes' | 'map' | 'timeline';

/** The page that the address's fragment names: `#/SECTION` or `#/SECTION/ID`. */
export interface Route {
  readonly section: string;
  /** Pages look it up in a list from the manager, and never put it into a request. */
  readonly id: string;
}

export function hrefOf(section: Section, id?: string): string {
  return id === undefined ? `#/${section}` : `#/${section}/${id}`;
}

/** A label can give a stack any name. */
export function stackHref(name: string): string {
  return hrefOf('stacks', encodeURIComponent(name));
}

export function parseRoute(fragment: string): Route {
  const [, section, id = ''] = fragment.split('/');
  return { section: section || 'overview', id };
}
