export type FileKind = 'secret' | 'config';

export const fileKinds: readonly FileKind[] = ['secret', 'config'];

/** The fields of a container spec that name secrets and configs. */
interface WithFiles<Reference> {
  readonly secrets: readonly Reference[];
  readonly configs: readonly Reference[];
}

/** The secrets of a container, then its configs. A task's files are numbered in this order. */
export function fileReferences<Reference>(
  container: WithFiles<Reference> | undefined,
): (Reference & { readonly kind: FileKind })[] {
  if (container === undefined) return [];
  return [
    ...container.secrets.map((reference) => ({ ...reference, kind: 'secret' as const })),
    ...container.configs.map((reference) => ({ ...reference, kind: 'config' as const })),
  ];
}

/** The absolute path of a target in the container, without empty and `.` segments. */
export function containerPath(kind: FileKind, target: string): string {
  const isBelowRun = kind === 'secret' && !target.startsWith('/');
  const segments = `${isBelowRun ? 'run/secrets/' : ''}${target}`.split('/');
  return `/${segments.filter((segment) => segment !== '' && segment !== '.').join('/')}`;
}
