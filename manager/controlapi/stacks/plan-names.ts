import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { borrowedNames } from '../../releases/borrowed-names.ts';
import { servicesOfStack, shortName } from '../../specs/stack.ts';
import type { PlanDraft } from './draft.ts';

/** For a part of a project: warns if the name of a service that is left out leads to another stack. */
export function warnOfBorrowedNames(
  { view, stack, warnings }: PlanDraft,
  members: readonly { readonly name: string; readonly spec: ServiceSpec }[],
  declared: readonly string[],
): void {
  const present = servicesOfStack(view, stack).map(({ current }) => shortName(stack, current.spec));
  const own = new Set([...present, ...members.map(({ name }) => name)]);
  const missing = declared.filter((name) => !own.has(name));
  const callers = members.map(({ spec }) => spec);
  for (const { cause, remedy } of borrowedNames(view, { stack, missing, callers }))
    warnings.push({ Message: `${cause}: ${remedy}` });
}
