// The names that a stack's containers resolve only within their stack: those of its services in the Compose file.
import { nameChecksum } from '../../common/pure/text/name-checksum.ts';
import type { EndpointSet } from '../../proto/gen/dispatcher.ts';
import { RecordIndex } from './record-index.ts';

interface OwnName {
  readonly stack: string;
  /** In lower case. */
  readonly name: string;
  readonly networkIds: readonly string[];
}

/** A container that looks a name up. */
export interface NameCaller {
  readonly networks: readonly { readonly id: string }[];
  readonly stack?: string;
  /** The id of the container's task, if its service has been removed. */
  readonly leavingId?: string;
}

interface LocalTask {
  readonly id: string;
  readonly stack: string;
}

/** An index of the names of all stacks' services, whether or not they run. */
export class OwnNames {
  readonly #bySet = new Map<string, OwnName>();
  readonly #byName = new RecordIndex<OwnName>();
  /** The names that each local task has outlived. A stack's last tasks still use them while it is removed. */
  readonly #outlived = new Map<string, Map<string, OwnName>>();

  /** @param set undefined if it was removed */
  replace(setId: string, set: EndpointSet | undefined, locals: Iterable<LocalTask>): void {
    const old = this.#bySet.get(setId);
    const own = set && ownNameOf(set);
    this.#byName.remove(setId);
    this.#bySet.delete(setId);
    if (own !== undefined) {
      this.#bySet.set(setId, own);
      this.#byName.add(setId, `${own.stack} ${own.name}`, own);
    } else if (old !== undefined) {
      for (const { id, stack } of locals)
        if (stack === old.stack)
          this.#outlived.set(id, new Map(this.#outlived.get(id)).set(old.name, old));
    }
  }

  /** Forgets what tasks other than `locals` have outlived. */
  keepOnly(locals: Iterable<LocalTask>): void {
    if (this.#outlived.size === 0) return;
    const ids = new Set(Array.from(locals, ({ id }) => id));
    for (const id of this.#outlived.keys()) if (!ids.has(id)) this.#outlived.delete(id);
  }

  /** True if the lower-case `name` means a service of the caller's stack that shares a network with the caller, or its tasks. */
  has({ stack = '', networks, leavingId = '' }: NameCaller, name: string): boolean {
    return [name, name.replace(/^tasks\./, '')]
      .flatMap((one) => [
        ...this.#byName.get(`${stack} ${one}`).map(({ value }) => value),
        this.#outlived.get(leavingId)?.get(one),
      ])
      .some((own) => networks.some(({ id }) => own?.networkIds.includes(id)));
  }
}

/** True if a stack with a task on the node has only declared a name that something outside it has on one of those tasks' networks. */
export function hasContestedName(sets: readonly EndpointSet[], nodeId: string): boolean {
  const stacks = Map.groupBy(sets, ({ stack }) => stack);
  return stacks.entries().some(([stack, own]) => {
    const local = own.flatMap(({ members }) => members.filter((one) => one.nodeId === nodeId));
    if (stack === '' || local.length === 0) return false;
    const ids = new Set(local.flatMap(({ addresses }) => addresses.map((one) => one.networkId)));
    const names = onlyDeclaredNames(own);
    const isContested = (name: string): boolean => names.has(name.toLowerCase());
    return sets.some(({ stack: other, networks, members }) => {
      const shared = other === stack ? [] : networks.filter(({ networkId }) => ids.has(networkId));
      if (shared.some((one) => one.names.some(isContested))) return true;
      return shared.length > 0 && members.some(({ hostNames }) => hostNames.some(isContested));
    });
  });
}

function serviceNames(sets: readonly EndpointSet[]): ReadonlySet<string> {
  return new Set(sets.flatMap((set) => ownNameOf(set)?.name ?? []));
}

/** The names that only `declaredNames` protects, given the sets of one stack. */
function onlyDeclaredNames(sets: readonly EndpointSet[]): ReadonlySet<string> {
  return new Set(sets.flatMap((set) => set.declaredNames)).difference(serviceNames(sets));
}

function ownNameOf({ stack, serviceName, networks }: EndpointSet): OwnName | undefined {
  if (stack === '' || serviceName === '') return undefined;
  const prefix = `${stack}_`;
  // If `STACK_NAME` is too long or has a dot, the service's name ends in its checksum.
  const name =
    networks
      .flatMap(({ names }) => names)
      .find((one) => serviceName.endsWith(`-${nameChecksum(prefix + one)}`)) ??
    (serviceName.startsWith(prefix) ? serviceName.slice(prefix.length) : serviceName);
  return { stack, name: name.toLowerCase(), networkIds: networks.map((one) => one.networkId) };
}
