// Keeps a project from taking over the stack of another whose folder has the same name.
import type { Project } from '../../../proto/ports/stack-api.ts';
import { isSameRemote } from '../../../common/pure/stacks/git-remote.ts';
import { Table, type StackOrigin } from '../../../proto/gen/objects.ts';
import { volumesOfStack } from '../data/rules/stack-volumes.ts';
import { servicesOfStack } from '../rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import type { PlanDraft } from './draft.ts';

/** Asks before a project that only its folder names gets the services or volumes of another origin. */
export function checkOrigin(
  draft: PlanDraft,
  stored: StoreView,
  { origin, isNamedByFolder }: Project,
): void {
  const { stack } = draft;
  const known = stored.row(Table.stacks, stack)?.memory.origin;
  if (isNamedByFolder !== true || !origin || !known || !differ(known, origin)) return;
  const taken = [
    ...(servicesOfStack(stored, stack).length > 0 ? ['services'] : []),
    ...(volumesOfStack(stored, stack).length > 0 ? ['volumes'] : []),
  ];
  if (taken.length === 0) return;
  draft.ask(
    'origin',
    `The stack ${stack} was deployed from ${originText(known)}, but this project is from ${originText(origin)} and would take over its ${taken.join(' and ')}. To keep them apart, name this project with -p NAME, or with "name:" in its Compose file.`,
  );
}

/** The origin that a stack remembers after a deploy from `given`. Returns `known` itself if that stays. */
export function nextOrigin(
  known: StackOrigin | undefined,
  given: StackOrigin | undefined,
): StackOrigin | undefined {
  if (given === undefined || (given.remote === '' && known?.remote)) return known;
  const isSame = known?.remote === given.remote && known.path === given.path;
  return isSame ? known : { ...given, commit: '', isDirty: false };
}

function differ(one: StackOrigin, other: StackOrigin): boolean {
  if (one.path !== other.path) return true;
  return one.remote !== '' && other.remote !== '' && !isSameRemote(one.remote, other.remote);
}

function originText({ remote, path }: StackOrigin): string {
  return `${remote || 'a repository without a remote'}${path && ` (folder ${path})`}`;
}
