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

export type GrantKind =
  | 'network'
  | 'secret'
  | 'config'
  | 'volume'
  | 'host'
  | 'port'
  | 'proxy'
  | 'image'
  | 'registry';

/** A grant that ends with `*` covers every name that begins with the rest. In a host name, `*` stands for itself. */
export function isGranted({ grants }: StackScope, kind: GrantKind, name: string): boolean {
  const wanted = `${kind}:${name}`;
  return grants.some((grant) =>
    grant.endsWith('*') && kind !== 'host'
      ? wanted.startsWith(grant.slice(0, -1))
      : wanted === grant,
  );
}
