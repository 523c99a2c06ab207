// Adds the refusals of the caller's role and of its limit to stacks to a plan.
import type { PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import type { Project, ReleaseAuthor } from '../../../proto/ports/stack-api.ts';
import { maskedPlan } from '../../access/stack-tokens/masked-plan.ts';
import {
  heldPortRefusals,
  plannedRefusals,
  projectRefusals,
  type LookedUpProject,
} from '../../access/stack-tokens/project.ts';
import { refusalNotes } from '../../access/scope/refusal.ts';
import { authorizePlan, authorizeUnplanned, authorizeCopy } from '../authorize.ts';
import type { Nodes } from './local-images.ts';
import type { Planned } from './plan.ts';

/** A plan of nothing but refusals, if a stack token's project names what it may not use. */
export async function refusedProject(
  nodes: Nodes,
  caller: ReleaseAuthor,
  stack: string,
  project: Project,
): Promise<Planned | undefined> {
  const { view } = nodes;
  const { scope } = caller.context;
  if (scope === undefined) return undefined;
  const limit = { view, scope, stack };
  const refusals = projectRefusals(limit, project);
  if (refusals.length === 0) return undefined;
  const notes = refusalNotes(scope, [
    ...refusals,
    ...(await heldPortRefusals(limit, nodes, project)),
  ]);
  const denials = await authorizeUnplanned(view, caller, stack, project.services);
  return refusedPlan(stack, [...project.errors, ...denials, ...notes]);
}

export async function checkedPlan(
  nodes: Nodes,
  caller: ReleaseAuthor,
  planned: Planned,
  project: LookedUpProject | undefined,
): Promise<Planned> {
  const { view } = nodes;
  const { scope } = caller.context;
  const { services } = planned;
  const stack = planned.plan.Stack;
  const unplanned = project?.services.filter(
    ({ name }) => !services.some((one) => one.name === name),
  );
  const denials = [
    ...(await authorizePlan(view, caller, services)),
    ...(await authorizeUnplanned(view, caller, stack, unplanned ?? [])),
    ...(scope ? [] : await authorizeCopy(caller, [...(planned.copy?.unfilled.values() ?? [])])),
  ];
  if (scope === undefined)
    return denials.length === 0
      ? planned
      : { ...planned, plan: { ...withErrors(planned.plan, denials), Denied: true } };
  const limit = { view, scope, stack };
  // A plan leaves out a network that has an error, which looks like a use of the default bridge. The project itself has passed that check.
  const mayLackNetworks = project !== undefined && planned.plan.Errors.length > 0;
  const refusals = (await plannedRefusals(limit, nodes, services, project)).filter(
    ({ grant }) => !mayLackNetworks || grant !== 'network:bridge',
  );
  const notes = [...denials, ...refusalNotes(scope, refusals)];
  return notes.length > 0
    ? refusedPlan(stack, notes)
    : { ...planned, plan: maskedPlan(limit, planned) };
}

function refusedPlan(Stack: string, Errors: readonly PlanNote[]): Planned {
  const lists = { Services: [], Creates: [], Questions: [], Warnings: [] };
  const plan = { Stack, Basis: '', Unchanged: false, ...lists, Errors, Denied: true };
  return { plan, services: [], creations: [] };
}

export function withErrors(plan: StackPlan, errors: readonly PlanNote[]): StackPlan {
  return errors.length === 0
    ? plan
    : { ...plan, Unchanged: false, Errors: [...plan.Errors, ...errors] };
}
