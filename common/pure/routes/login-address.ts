import { LoginLabel } from '../labels/labels.ts';
import { plainLabel } from './route-names.ts';

/** Where the label `shoal.http.forward-auth` asks. */
interface LoginAddress {
  readonly service: string;
  readonly port: number;
  readonly path: string;
}

/** Reads `SERVICE:PORT/PATH`, which may begin with `http://` as in other proxies. */
export function parseLoginAddress(value: string): LoginAddress | undefined {
  const form = /^(?:http:\/\/)?([\w.-]{1,255}):(\d{1,5})(\/[!"$-~]{0,1000})?$/;
  const [, service, digits, path = '/'] = form.exec(value.trim()) ?? [];
  const port = Number(digits);
  return service !== undefined && port >= 1 && port <= 65_535 ? { service, port, path } : undefined;
}

/** The valid addresses in the labels of all routes. */
export function loginsIn(
  labels: Iterable<readonly [string, string]>,
): (LoginAddress & { readonly label: string })[] {
  return [...labels].flatMap(([label, value]) => {
    const address = plainLabel(label) === LoginLabel.forwardAuth && parseLoginAddress(value);
    return address ? { ...address, label } : [];
  });
}
