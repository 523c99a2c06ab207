// Finds the services that use the engine's socket, and the containers that each looks for.
import {
  isHiddenFromTraefik,
  proxiesAskedFor,
  type ProxyKind,
} from '../../../common/pure/stacks/proxy-marks.ts';
import type { ComposeModel, ComposeService } from '../model.ts';
import { configTexts } from './config-texts.ts';
import type { ProjectFacts } from './scope.ts';

export interface SocketUser {
  readonly name: string;
  /** The socket proxies through which it reaches the engine. */
  readonly relays: readonly string[];
  readonly proxy?: ProxyKind;
  /** A proxy that also routes to containers which do not ask for it. */
  readonly takesAll?: boolean;
  readonly finds: (service: ComposeService) => boolean;
}

type Search = Omit<SocketUser, 'name' | 'relays'>;

export function socketUsers(model: ComposeModel, facts: ProjectFacts): readonly SocketUser[] {
  const services = Object.entries(model.services);
  const mounting = services.filter(([, service]) => mountsSocket(service));
  if (mounting.length === 0) return [];
  const users = services.flatMap(([name, service]) => {
    const settings = [settingsOf(service), ...traefikFiles(model, facts, service)].join('\n');
    const relays = mounting
      .filter((relay) => relay[0] !== name && isRelayFor(relay, service, settings))
      .map(([relay]) => relay);
    return mountsSocket(service) || relays.length > 0 ? { name, relays, service, settings } : [];
  });
  const relaying = new Set(users.flatMap(({ relays }) => relays));
  return users.flatMap(({ name, relays, service, settings }) => {
    const search = relaying.has(name) ? undefined : searchOf(name, service, settings);
    return search ? { name, relays, ...search } : [];
  });
}

/** The command and the variables, one a line. */
export function settingsOf({ entrypoint, command, environment = {} }: ComposeService): string {
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value ?? ''}`);
  return [...(entrypoint ?? []), ...(command ?? []), ...variables].join('\n');
}

export function proxiesOf(service: ComposeService): readonly ProxyKind[] {
  const variables = Object.entries(service.environment ?? {}).flatMap(([name, value]) =>
    value ? name : [],
  );
  return proxiesAskedFor(labelsOf(service), variables);
}

export function labelsOf({ labels = {} }: ComposeService): ReadonlyMap<string, string> {
  return new Map(Object.entries(labels));
}

function mountsSocket({ volumes = [] }: ComposeService): boolean {
  return volumes.some(
    ({ type, source = '' }) => type === 'bind' && /docker\.sock$|^(?:\/var)?\/run\/?$/.test(source),
  );
}

function isRelayFor(
  [name, relay]: readonly [string, ComposeService],
  client: ComposeService,
  settings: string,
): boolean {
  const aliases = Object.values(relay.networks ?? {}).flatMap((one) => one?.aliases ?? []);
  const isKnown = /sock(?:et)?[-_]?proxy|socat/.test(`${name} ${relay.image}`);
  // A proxy's configuration may be in a file of the host.
  if (isKnown && /(?:traefik|caddy-docker-proxy)(?:[:@]|$)/.test(client.image ?? '')) return true;
  const words = new Set(settings.split(isKnown ? /[^\w.-]+/ : /[^\w.:-]+/));
  return [name, relay.container_name ?? name, relay.hostname || name, ...aliases].some((host) =>
    isKnown ? words.has(host) : words.has(`${host}:2375`) || settings.includes(`tcp://${host}:`),
  );
}

/** Traefik's static configuration, if the project has it in a file; without comments. */
function traefikFiles(
  model: ComposeModel,
  facts: ProjectFacts,
  service: ComposeService,
): readonly string[] {
  const isStatic = (target = ''): boolean => /traefik\.(?:ya?ml|toml)$/.test(target);
  const mounted = (service.volumes ?? []).flatMap(({ type, source = '', target }) => {
    if (type !== 'bind') return [];
    if (/^\/etc\/traefik\/?$/.test(target))
      return ['yml', 'yaml', 'toml'].map((ending) => `${source}/traefik.${ending}`);
    return isStatic(target) ? source : [];
  });
  const configs = (service.configs ?? []).filter(({ target }) => isStatic(target));
  return configTexts(model, facts, mounted, configs);
}

/** Undefined for a program that asks for the cluster's services. An unknown one sees the whole project under Compose. */
function searchOf(name: string, service: ComposeService, settings: string): Search | undefined {
  const program = `${name} ${(service.image ?? '').replace(/@.*|:[^/]*$/, '')}`;
  const routing = (proxy: ProxyKind): Search => ({
    proxy,
    finds: (one) => proxiesOf(one).includes(proxy),
  });
  const labelled = (prefix: string): Search => ({
    finds: (one) =>
      labelsOf(one)
        .keys()
        .some((label) => label.startsWith(prefix)),
  });
  if (
    /traefik(?: |$)/.test(program) ||
    /providers[._](?:docker|swarm)|^providers:/im.test(settings)
  )
    return traefikSearch(service, settings);
  if (program.includes('caddy')) return routing('caddy');
  if (/nginx-?proxy|docker-gen/.test(program)) return nginxSearch;
  if (program.includes('ofelia') && settings.includes('--docker')) return labelled('ofelia.');
  const healed = service.environment?.['AUTOHEAL_CONTAINER_LABEL'] || 'autoheal';
  return program.includes('autoheal') && healed !== 'all'
    ? labelled(healed)
    : { finds: () => true };
}

const nginxSearch: Search = {
  proxy: 'nginx-proxy',
  finds: (one) =>
    proxiesOf(one).includes('nginx-proxy') ||
    labelsOf(one)
      .keys()
      .some((label) => label.includes('nginx-proxy')),
};

function traefikSearch(traefik: ComposeService, settings: string): Search | undefined {
  const has = (provider: string): boolean =>
    new RegExp(`providers[._]${provider}(?!=false)|^ +${provider}:`, 'im').test(settings);
  if (/swarmmode(?!\W+false)/i.test(settings) || (has('swarm') && !has('docker'))) return undefined;
  const takesAll = !/exposedbydefault\W+false/i.test(settings);
  const isReached = ({ networks = {} }: ComposeService): boolean =>
    traefik.network_mode !== undefined ||
    Object.keys(networks).some((key) => key in (traefik.networks ?? {}));
  const finds = (one: ComposeService): boolean =>
    proxiesOf(one).includes('traefik') ||
    (takesAll && isReached(one) && !isHiddenFromTraefik(labelsOf(one)));
  return { proxy: 'traefik', takesAll, finds };
}
