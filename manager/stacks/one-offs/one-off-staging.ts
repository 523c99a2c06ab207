// Stores a planned one-off. It takes the stack's lock only if it needs something that no release has made.
import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { OneOffCreated } from '../../../proto/http/one-offs.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import { onStack } from '../../operations/ruling.ts';
import { submitChange, type Change } from '../../proposer/submit.ts';
import { volumesOfStack } from '../data/rules/stack-volumes.ts';
import { putReleases, readReleases } from '../rules/stack.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { admitService } from '../../controlapi/services/admission.ts';
import type { Planned } from '../plan/plan.ts';
import {
  knowsPaths,
  putMemory,
  StackLock,
  stalePlan,
  type StagingParts,
} from '../release/staging.ts';
import { admitted } from '../busy.ts';

/** @throws ShoalError `conflict` if a new plan may succeed */
export async function storeOneOff(
  parts: StagingParts & { readonly calendar: Calendar },
  context: RequestContext,
  { plan, creations, services: [service], names }: Planned,
  { pathClasses, pathStates, origin }: Project,
): Promise<OneOffCreated> {
  invariant(service !== undefined, 'a plan without errors has its service');
  const { spec } = service;
  const name = plan.Stack;
  const create = (view: StoreView): Change<OneOffCreated> => {
    const request = { kind: 'restore', id: asId<'service'>(service.id), spec } as const;
    const change = admitService(view, request, { calendar: parts.calendar, role: context.role });
    return { ...change, reason: 'service create', result: { ID: service.id, Name: spec.name } };
  };
  const isKnown = (view: StoreView, { memory }: StackRow): boolean =>
    names === undefined &&
    knowsPaths(memory, { pathClasses, pathStates }) &&
    volumesOfStack(view, name, [spec]).every((one) => memory.volumes.includes(one));
  const admit = (view: StoreView): void => {
    if (isRestoring(view))
      throw new ShoalError(
        'unavailable',
        'the cluster is still being restored: see "shoal status"',
      );
    // Only the plan is refused during a release, because programs create one-offs without one.
    admitted(
      view,
      { ...onStack('one-off', name), owns: ({ release }) => release !== undefined },
      parts.nowMs(),
    );
  };
  const known = parts.proposer.view.row(Table.stacks, name);
  try {
    if (creations.length === 0 && known !== undefined && isKnown(parts.proposer.view, known))
      return await submitChange(parts, context, (view) => {
        const stack = view.row(Table.stacks, name);
        if (stack === undefined) throw stalePlan(name);
        admit(view);
        const change = create(view);
        return { ...change, reads: [...change.reads, readReleases(stack)] };
      });
    const lock = new StackLock(parts, context, name);
    const prepare: Parameters<StackLock['hold']>[0] = (view, stack) => {
      admit(view);
      return stack?.releases.history ?? [];
    };
    return await lock.hold(prepare, async () => {
      for (const creation of creations) await lock.write(creation);
      return await lock.write((view, stack) => {
        const change = create(view);
        const volumes = volumesOfStack(view, name, [spec]);
        const memory = putMemory(stack, {
          volumes,
          names,
          pathClasses,
          pathStates,
          origin: stack.memory.origin ?? origin,
        });
        return { ...change, ops: [...change.ops, memory, putReleases(stack, { lock: undefined })] };
      });
    });
  } catch (error) {
    // Another one-off has created a network or a secret since the plan, or its end has removed one.
    const isStale = isShoalError(error, 'nameConflict') || isShoalError(error, 'notFound');
    throw isStale ? stalePlan(name) : error;
  }
}
