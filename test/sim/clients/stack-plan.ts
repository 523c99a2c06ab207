import type { FileKind } from '../../../common/pure/docker/file-references.ts';
import type { Random } from '../../../common/pure/random.ts';
import { goodImages, privateImage } from '../machines/images.ts';
import { oneOf, type SimOptions } from '../runner/options.ts';

/** A secret, a config or an overlay network. All stack clients share these names. */
export interface Resource {
  readonly kind: FileKind | 'network';
  readonly name: string;
}

/** A service that uses secrets, configs and networks. */
export interface StackService {
  readonly image: string;
  /** The number of replicas; undefined for a global service. */
  readonly replicas: number | undefined;
  readonly endpointMode: 'vip' | 'dnsrr';
  readonly order: 'stop-first' | 'start-first';
  readonly failureAction: 'pause' | 'continue';
  readonly uses: readonly Resource[];
  /** The value of the service's `shoal.depends-on` label. */
  readonly dependsOn?: string;
}

export type StackAction =
  | { readonly kind: 'create' | 'remove'; readonly resource: Resource }
  /**
   * Creates a service's missing secrets, configs and networks, then creates or updates the service.
   */
  | { readonly kind: 'deploy'; readonly name: string; readonly service: StackService }
  | { readonly kind: 'rollback'; readonly name: string }
  /**
   * Removes a service and immediately afterwards its secrets, configs and networks, as `docker
   * stack rm` does.
   */
  | { readonly kind: 'removeStack'; readonly name: string; readonly uses: readonly Resource[] }
  /**
   * Runs a standalone container on a network, or removes a node's standalone containers. `node` is
   * an index modulo the number of nodes.
   */
  | { readonly kind: 'attach'; readonly node: number; readonly resource: Resource }
  | { readonly kind: 'detach'; readonly node: number };

export interface StackOperation {
  /** The operation's id in the simulation plan: `k1`, `k2`, … */
  readonly id: string;
  /** The operation's planned time, in virtual milliseconds since cluster init. */
  readonly atMs: number;
  readonly client: number;
  readonly action: StackAction;
}

/**
 * The explicit subnets of two test networks. `small` has five usable addresses, and `overlap`
 * conflicts with it.
 */
export const askedSubnets: Readonly<Record<string, string>> = {
  small: '10.9.0.0/29',
  overlap: '10.9.0.0/27',
};

/** The names of the services that stack clients deploy, two for each client. */
const stackServiceNames: readonly string[] = ['api', 'db', 'queue', 'cache'];

const networks = resources('network', ['front', 'back', 'small', 'small', 'overlap']);
const files = [...resources('secret', ['key', 'token']), ...resources('config', ['settings'])];
const dependencies: Readonly<Record<string, string>> = { api: 'db', queue: 'cache:healthy' };
const replicasMax = 4;

/**
 * Plans the stack clients' operations in nearly simultaneous rounds, so that one client may remove
 * a resource that another is starting to use.
 */
export function drawStacks(random: Random, options: SimOptions): readonly StackOperation[] {
  const operations: Omit<StackOperation, 'id'>[] = [];
  const deployed = new Map<string, StackService>();
  const roundMs = Math.max(options.thinkMs, options.chaosMs / 12);
  for (let atMs = random.unit() * 1000; atMs < options.chaosMs;) {
    for (let client = 0; client < options.stackClients; client += 1) {
      const name = oneOf(random, stackServiceNames.slice(2 * client, 2 * client + 2));
      const action = drawAction(random, name, deployed);
      operations.push({ atMs: atMs + random.unit() * 5, client, action });
    }
    atMs += 5 + random.unit() * roundMs;
  }
  return operations.map((operation, index) => ({ ...operation, id: `k${index + 1}` }));
}

function drawAction(
  random: Random,
  name: string,
  deployed: Map<string, StackService>,
): StackAction {
  const before = deployed.get(name);
  const choice = random.below(20);
  const resource = oneOf(random, [...networks, ...files]);
  if (choice < 1) return { kind: 'create', resource };
  if (choice < 5) return { kind: 'remove', resource };
  if (choice < 7)
    return { kind: 'attach', node: random.below(3), resource: oneOf(random, networks) };
  if (choice < 8) return { kind: 'detach', node: random.below(3) };
  if (before !== undefined && choice < 9) return { kind: 'rollback', name };
  if (before !== undefined && choice < 13) {
    deployed.delete(name);
    return { kind: 'removeStack', name, uses: before.uses };
  }
  const service = withDependency(name, drawService(random, before));
  deployed.set(name, service);
  return { kind: 'deploy', name, service };
}

/**
 * Draws a random service spec. An update keeps the service's mode, because the API refuses to
 * change it.
 */
function drawService(random: Random, before: StackService | undefined): StackService {
  const isGlobal = before === undefined ? random.below(6) === 0 : before.replicas === undefined;
  const attached = Array.from({ length: random.below(4) }, () => oneOf(random, networks));
  return {
    image: random.below(3) === 0 ? privateImage : oneOf(random, goodImages),
    replicas: isGlobal ? undefined : 1 + random.below(replicasMax),
    endpointMode: oneOf(random, ['vip', 'vip', 'dnsrr']),
    order: oneOf(random, ['stop-first', 'start-first']),
    failureAction: oneOf(random, ['pause', 'continue']),
    uses: [
      ...new Map(attached.map((network) => [network.name, network])).values(),
      ...files.filter(() => random.below(2) === 0),
    ],
  };
}

/** Half of the specs of `api` and `queue` depend on other services, which come and go independently. */
function withDependency(name: string, service: StackService): StackService {
  const dependsOn = dependencies[name];
  return dependsOn === undefined || service.failureAction === 'pause'
    ? service
    : { ...service, dependsOn };
}

function resources(kind: Resource['kind'], names: readonly string[]): Resource[] {
  return names.map((name) => ({ kind, name }));
}
