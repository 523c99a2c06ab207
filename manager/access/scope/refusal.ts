import { ShoalError } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import {
  isGranted,
  isInScope,
  type GrantKind,
  type StackScope,
} from '../../../common/pure/access/stack-scope.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { PlanNote } from '../../../proto/http/stacks.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import type { StoreView } from '../../store/view.ts';

/** A stack token's request for one of its stacks. `view` is the whole cluster. */
export interface Limit {
  readonly view: StoreView;
  readonly scope: StackScope;
  readonly stack: string;
}

/** Something that a stack token may not do. Its text names only what the request has named. */
export interface Refusal {
  /** The service's name in the Compose file. */
  readonly service?: string;
  /** The Compose key. */
  readonly key: string;
  readonly text: string;
  /** The grant that would allow it. */
  readonly grant?: string;
}

export function unlessGranted(
  { scope }: Limit,
  kind: GrantKind,
  name: string,
  refusal: Refusal,
): Refusal[] {
  return isGranted(scope, kind, name) ? [] : [{ ...refusal, grant: `${kind}:${name}` }];
}

/** The current specs of the services outside the token's stacks. */
export function foreignSpecs({
  view,
  scope,
}: Pick<Limit, 'view' | 'scope'>): readonly ServiceSpec[] {
  return view
    .services()
    .flatMap(({ current: { spec } }) => (isInScope(scope, stackOf(spec)) ? [] : spec));
}

/** One note for each refusal, and a last one with the command that creates a token with the missing grants. */
export function refusalNotes(scope: StackScope, refusals: readonly Refusal[]): readonly PlanNote[] {
  const notes = refusals.map(({ service, key, text, grant }) => ({
    Service: service,
    Message: `${key}: ${text}${grant === undefined ? '' : `, so it needs the grant ${grant}`}`,
  }));
  const distinct = [...new Map(notes.map((note) => [JSON.stringify(note), note])).values()];
  const missing = new Set(refusals.flatMap(({ grant }) => grant ?? []));
  if (missing.size === 0) return distinct;
  const flags = [
    ...scope.stacks.map((stack) => `--stack ${shellQuote(stack)}`),
    ...[...scope.grants, ...missing].map((grant) => `--grant ${shellQuote(grant)}`),
  ];
  const Message = `an admin can create a token with these grants: shoal token create --role operator ${flags.join(' ')} NAME`;
  return [...distinct, { Message }];
}

/** @throws ShoalError `permissionDenied` with all refusals, if there is one */
export function refuseAll(scope: StackScope, refusals: readonly Refusal[]): void {
  const lines = refusalNotes(scope, refusals).map(({ Message }) => Message);
  if (lines.length > 0) throw new ShoalError('permissionDenied', lines.join('\n'));
}

/** @throws ShoalError `permissionDenied` */
export function requireStack(scope: StackScope | undefined, stack: string): void {
  if (isInScope(scope, stack)) return;
  throw new ShoalError(
    'permissionDenied',
    `this token is limited to the stacks ${scope?.stacks.join(', ')}`,
  );
}
