import { GuardLabel, RouteLabel } from '../labels/labels.ts';
import { plainLabel } from './route-names.ts';

/** The labels of a route that can name a secret. */
const routeSecretLabels: readonly string[] = [RouteLabel.tls, GuardLabel.auth];

/** The NAME in a label's value `secret:NAME`; empty for any other value. */
export function routeSecretName(value: string = ''): string {
  return /^secret:(.*)$/is.exec(value.trim())?.[1]?.trim() ?? '';
}

/** The secrets that the labels of all routes name. */
export function routeSecretsIn(
  labels: Iterable<readonly [string, string]>,
): { readonly label: string; readonly name: string }[] {
  return [...labels]
    .map(([label, value]) => ({ label, name: routeSecretName(value) }))
    .filter(({ label, name }) => name !== '' && routeSecretLabels.includes(plainLabel(label)));
}

/** Renames the secrets that a route's labels name. A name for which `rename` returns undefined stays. */
export function renameRouteSecrets(
  labels: ReadonlyMap<string, string>,
  rename: (name: string) => string | undefined,
): ReadonlyMap<string, string> {
  const renamed = routeSecretsIn(labels).flatMap(({ label, name: given }) => {
    const name = rename(given);
    return name === undefined ? [] : [[label, `secret:${name}`] as const];
  });
  return renamed.length === 0 ? labels : new Map([...labels, ...renamed]);
}
