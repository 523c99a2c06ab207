import { GuardLabel, RouteLabel } from './labels.ts';

/** The labels of a route that can name a secret. */
export const routeSecretLabels: readonly string[] = [RouteLabel.tls, GuardLabel.auth];

/** The NAME in a label's value `secret:NAME`; empty for any other value. */
export function routeSecretName(value: string = ''): string {
  return /^secret:(.*)$/is.exec(value.trim())?.[1]?.trim() ?? '';
}

/** Renames the secrets that a route's labels name. A name for which `rename` returns undefined stays. */
export function renameRouteSecrets(
  labels: ReadonlyMap<string, string>,
  rename: (name: string) => string | undefined,
): ReadonlyMap<string, string> {
  const renamed = routeSecretLabels.flatMap((label) => {
    const name = rename(routeSecretName(labels.get(label)));
    return name === undefined ? [] : [[label, `secret:${name}`] as const];
  });
  return renamed.length === 0 ? labels : new Map([...labels, ...renamed]);
}
