import type { Assignment } from '../../proto/gen/dispatcher.ts';

/** The image's volumes at which the spec mounts nothing, if the managers ask for them. Their data ends with the task. */
export function anonymousVolumes(
  { reportsImageVolumes, spec }: Assignment,
  container: { readonly imageVolumes?: readonly string[] } | undefined,
): readonly string[] {
  if (!reportsImageVolumes) return [];
  const { mounts = [], trees = [] } = spec?.container ?? {};
  const targets = new Set([...mounts, ...trees].map(({ target }) => cleaned(target)));
  return container?.imageVolumes?.map(cleaned).filter((path) => !targets.has(path)) ?? [];
}

function cleaned(path: string): string {
  return `/${path.split('/').filter(Boolean).join('/')}`;
}
