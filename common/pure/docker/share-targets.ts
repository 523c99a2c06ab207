import { ComposeLabel } from '../labels/labels.ts';

interface NamedService {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
}

/** The service's name in its Compose file, with its project. Undefined outside a stack. */
export function composeNames({
  name,
  labels,
}: NamedService): { readonly project: string; readonly service: string } | undefined {
  const project = labels.get('com.docker.stack.namespace');
  if (project === undefined) return undefined;
  return {
    project,
    service: name.startsWith(`${project}_`) ? name.slice(project.length + 1) : name,
  };
}

/** True when the share names this service, or the container that Compose would create for it. */
export function isTargetOf(
  share: { readonly service: string; readonly container: string },
  one: NamedService,
): boolean {
  if (share.container === '')
    return share.service !== '' && share.service.toLowerCase() === one.name.toLowerCase();
  const names = composeNames(one);
  const byDefault = names && `${names.project}-${names.service}-1`;
  return share.container === (one.labels.get(ComposeLabel.containerName) ?? byDefault);
}
