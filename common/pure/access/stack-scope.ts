import { parseCidr, subnetContains } from '../net/ipv4.ts';

/** The limit of a stack token. A caller without one may reach every stack. */
export interface StackScope {
  /** Names of stacks. A name that ends with `*` matches every stack that begins with the rest. */
  readonly stacks: readonly string[];
  /** What an admin has granted from outside these stacks, each as `KIND:NAME`, such as `network:proxy`. */
  readonly grants: readonly string[];
}

/** True when the caller may reach `stack`. Pass the stack that owns an object, never a part of the object's name. */
export function isInScope(scope: StackScope | undefined, stack: string | undefined): boolean {
  if (scope === undefined) return true;
  if (stack === undefined || stack === '') return false;
  return scope.stacks.some((pattern) =>
    pattern.endsWith('*') ? stack.startsWith(pattern.slice(0, -1)) : stack === pattern,
  );
}

/** True for a valid entry of `StackScope.stacks`. */
export function isStackPattern(text: string): boolean {
  return /^[a-z\d][\w.-]{0,127}\*?$/i.test(text);
}

export const grantKinds = [
  'network',
  'secret',
  'config',
  'volume',
  'host',
  'image',
  'registry',
  'port',
  'proxy',
  'subnet',
  'data',
  'service',
] as const;

export type GrantKind = (typeof grantKinds)[number];

/** A grant that ends with `*` covers every name that begins with the rest. In a host name, `*` stands for itself. A subnet covers those within it. */
export function isGranted({ grants }: StackScope, kind: GrantKind, name: string): boolean {
  return grants.some((grant) => {
    if (!grant.startsWith(`${kind}:`)) return false;
    const given = grant.slice(kind.length + 1);
    if (kind === 'subnet') return isWithin(name, given);
    return given.endsWith('*') && kind !== 'host'
      ? name.startsWith(given.slice(0, -1))
      : name === given;
  });
}

function isWithin(subnet: string, range: string): boolean {
  const inner = parseCidr(subnet);
  const outer = parseCidr(range);
  if (inner === undefined || outer === undefined) return false;
  return inner.prefix >= outer.prefix && subnetContains(outer, inner.address);
}
