export type Section = 'overview' | 'services' | 'nodes' | 'map' | 'timeline';

/** The page that the address's fragment names: `#/SECTION` or `#/SECTION/ID`. */
export interface Route {
  readonly section: string;
  /** Pages look it up in the cluster's summary, and never put it into a request. */
  readonly id: string;
}

export function hrefOf(section: Section, id?: string): string {
  return id === undefined ? `#/${section}` : `#/${section}/${id}`;
}

export function parseRoute(fragment: string): Route {
  const [, section, id = ''] = fragment.split('/');
  return { section: section || 'overview', id };
}
