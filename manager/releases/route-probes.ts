// What the stored probes of a release mean for its tasks and its verdict.
import {
  PartAction,
  StepState,
  Table,
  type ProbedRoute,
  type Release,
} from '../../proto/gen/objects.ts';
import type { RouteProbe } from '../../proto/gen/routes.ts';
import { isGoodStatus, probeOf } from '../specs/route-probe.ts';
import { servesTraffic } from '../specs/serving.ts';
import type { TaskRow } from '../store/rows.ts';
import type { PartRow } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';
import { activeRelease, partsOf, stackOf } from './stack.ts';

export function probedOf({ probed }: Release, { spec }: PartRow): ProbedRoute | undefined {
  return probed.find(({ service }) => service === spec.name);
}

/** The probe that a new task must pass before it gets visitors. That needs another task to serve them, and no service that waits for this one. */
export function awaitedProbe(
  view: StoreView,
  { revision, serviceId, byUpdate }: TaskRow,
): RouteProbe | undefined {
  const release = activeRelease(view.row(Table.stacks, stackOf(revision.spec)));
  if (release === undefined || !revision.spec.route) return undefined;
  const parts = partsOf(view, release);
  const part = parts.find(({ spec }) => spec.service?.name === revision.spec.name);
  // A rollback restores the dependencies first, and the task must not take over meanwhile.
  if (part?.step?.state !== StepState.stepWritten || part.spec.action !== PartAction.partUpdate)
    return undefined;
  const isAwaited =
    byUpdate &&
    revision.version >= part.statusVersion &&
    isGoodStatus(probedOf(release, part)?.before) &&
    view.tasksOfService(serviceId).some(servesTraffic) &&
    !parts.some(({ spec }) => spec.dependsOn.some(({ name }) => name === part.spec.name));
  return isAwaited ? probeOf(revision.spec) : undefined;
}

/** Names a bad status that has not failed the release. */
export function probeWarning(release: Release, part: PartRow): string | undefined {
  const { name, service } = part.spec;
  const { before = 0, after = 0 } = probedOf(release, part) ?? {};
  const probe = service && probeOf(service);
  if (!probe || after < (before > 0 && before < 400 ? 400 : 500)) return undefined;
  return `${name} answers GET ${probe.path} with status ${after}. If that lasts, see "shoal service logs ${service.name}"`;
}
