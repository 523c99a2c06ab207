// A named route has the labels `shoal.http.NAME.KEY`. Their plain form, `shoal.http.KEY`, belongs to the route whose name is empty.
import { isShoalError, ShoalError } from '../errors.ts';
import { RouteLabel, LoginLabel, labelWord, serviceLabels } from '../labels/labels.ts';

type Labels = ReadonlyMap<string, string>;

const prefix = 'shoal.http.';
const named = /^shoal\.http\.([^.]+)\./;

export const routeNameRule = 'must have 1 to 32 lower-case letters, digits, _ or -';

export function isRouteName(name: string): boolean {
  return /^[a-z\d_-]{1,32}$/.test(name);
}

/** Puts a route's name into a plain label. */
export function routeLabel(label: string, name: string = ''): string {
  return name === '' ? label : `${prefix}${name}.${label.slice(prefix.length)}`;
}

/** Removes a route's name from a label. Any other label stays as it is. */
export function plainLabel(label: string): string {
  return label.replace(named, prefix);
}

export function isRouteLabel(label: string): boolean {
  return label.startsWith(prefix) && serviceLabels.has(plainLabel(label));
}

/** True if the plain labels of one route make a route: they have a host, or serve only forward auth. */
export function makesRoute(labels: Labels): boolean {
  return labels.has(RouteLabel.host) || labelWord(labels, LoginLabel.authOnly) !== 'false';
}

/** The labels of each route in their plain form, by the route's name. */
export function labelsByRoute(labels: Labels): ReadonlyMap<string, Labels> {
  const routes = new Map<string, Map<string, string>>();
  for (const [label, value] of labels) {
    if (!isRouteLabel(label)) continue;
    const name = named.exec(label)?.[1] ?? '';
    const own = routes.get(name) ?? new Map<string, string>();
    routes.set(name, own.set(plainLabel(label), value));
  }
  return routes;
}

/** Runs a check of one route, and puts the route's name into the plain label that its error blames. */
export function inRoute<Result>(name: string, check: () => Result): Result {
  try {
    return check();
  } catch (error) {
    if (name === '' || !isShoalError(error)) throw error;
    const message = error.message.replace(`label ${prefix}`, (start) => `${start}${name}.`);
    const { label } = error.fields;
    const isPlain =
      typeof label === 'string' && label.startsWith(prefix) && serviceLabels.has(label);
    const fields = { ...error.fields, ...(isPlain && { label: routeLabel(label, name) }) };
    throw new ShoalError(error.code, message, { fields });
  }
}
