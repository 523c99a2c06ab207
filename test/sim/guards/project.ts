// A site with guards that a walk edits at random, and the visitors whom each guard admits.
import type { Random } from '../../../common/pure/random.ts';

export const paths = ['/', '/admin'] as const;
const users = ['ann', 'bob'];
export const addresses = ['203.0.113.2', '203.0.113.3'];
const logins = ['gate', 'door'];

/** By kind: the users, addresses or sessions that the guard admits. */
export type Guards = Partial<Record<Kind, readonly string[]>>;
export const kinds = ['password', 'allow', 'login'] as const;
type Kind = (typeof kinds)[number];
/** What a visitor shows to each kind of guard. */
export type Credentials = Record<Kind, string>;

export interface Project {
  readonly version: number;
  readonly site: Guards;
  /** `/admin` is a second route of `web`, or belongs to a service of the same image. */
  readonly admin?: { readonly service: 'web' | 'admin'; readonly guards: Guards } | undefined;
  /** The service that fails. */
  readonly defect?: string | undefined;
}

export const everyVisitor: readonly Credentials[] = ['', ...users].flatMap((password) =>
  addresses.flatMap((allow) => ['', ...logins].map((login) => ({ password, allow, login }))),
);

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)];
}

export function edited(random: Random, { version, site, admin }: Project): Project {
  const choices = {
    password: [undefined, users, ['ann'], ['bob']],
    allow: [undefined, undefined, addresses, addresses.slice(1)],
    login: [undefined, ['gate'], ['door']],
  };
  const changed = (guards: Guards = {}): Guards => {
    const kind = pick(random, kinds);
    return { ...guards, [kind]: pick(random, choices[kind]) };
  };
  const service = pick(random, ['web', 'admin'] as const);
  return {
    version: version + 1,
    site: pick(random, [site, changed(site), changed(changed(site))]),
    admin: pick(random, [admin, undefined, { service, guards: changed(admin?.guards) }]),
    defect: pick(random, [undefined, undefined, undefined, 'web', 'web', 'migrate', ...logins]),
  };
}

export function guardsAt({ site, admin }: Project, path: string): Guards {
  return path === '/admin' && admin ? admin.guards : site;
}

export function admits(guards: Guards, kind: Kind, visitor: Credentials): boolean {
  return guards[kind]?.includes(visitor[kind]) ?? true;
}

export function requestOf({ password, login }: Credentials, path: string): string {
  const basic = password && `Authorization: Basic ${btoa(`${password}:pw`)}\r\n`;
  return `GET ${path} HTTP/1.1\r\nHost: shop.test\r\n${basic}Cookie: session=${login}\r\nConnection: close\r\n\r\n`;
}

/** The files of the project's directory. The sites wait for a migration. */
export function filesOf({ version, site, admin, defect }: Project) {
  const program = (name: string, more = {}) => ({
    image: 'site:1',
    restart: 'always',
    environment: { START_SECONDS: 3, DEFECT: defect === name ? 'crashes' : '', ...more },
  });
  const routes = [
    { service: 'web', name: 'site', path: '/', guards: site },
    ...(admin ? [{ ...admin, name: 'admin', path: '/admin' }] : []),
  ];
  const routeOf = ({ name, path, guards: { password, allow, login } }) => ({
    name,
    host: 'shop.test',
    path,
    port: 80,
    tls: 'off',
    allow,
    auth: password && `secret:${name}`,
    forward_auth: login && `${login[0]}:80/check`,
  });
  const sites = Object.entries(Object.groupBy(routes, ({ service }) => service)).map(
    ([name, own]) => [
      name,
      {
        ...program(name, { VERSION: version }),
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
        'x-shoal': { route: own.map(routeOf) },
      },
    ],
  );
  const asked = routes.flatMap(({ guards }) => guards.login ?? []);
  const services = {
    ...Object.fromEntries(sites),
    ...Object.fromEntries(asked.map((name) => [name, program(name, { REFUSES: name })])),
    migrate: {
      image: defect === 'migrate' ? 'migrate:1' : 'cron:1',
      environment: { VERSION: version, RUN_SECONDS: 5, DEFECT: defect === 'migrate' ? 'x' : '' },
    },
  };
  const locked = routes.filter(({ guards }) => guards.password);
  const secrets = Object.fromEntries(locked.map(({ name }) => [name, { file: `./${name}` }]));
  const lines = ({ password = [] }: Guards) => password.map((user) => `${user}:pw\n`).join('');
  return {
    file: JSON.stringify({ name: 'shop', services, secrets }),
    files: Object.fromEntries(locked.map(({ name, guards }) => [name, lines(guards)])),
  };
}
