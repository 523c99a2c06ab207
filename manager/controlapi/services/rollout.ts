import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { labelError, RolloutLabel, RouteLabel } from '../../../common/pure/labels/labels.ts';
import { Facet, Table } from '../../../proto/gen/objects.ts';
import { PublishMode, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { isExclusive } from '../../volumes/rules/mounts.ts';
import { hasImageVolumes } from '../../volumes/rules/slots.ts';
import { readServiceSpec } from '../../orchestrator/slot/drafts.ts';
import { promoted } from '../../orchestrator/update/canary.ts';
import { openCanary } from '../../specs/services/open-canary.ts';
import { parseRolloutLabels } from '../../specs/services/rollout-labels.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';
import { putOp, readOf } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { Change } from '../../proposer/submit.ts';
import { keepsLabels } from '../validate/dormant-labels.ts';

/**
 * Sets a spec's rollout settings from its `shoal.update.*` labels. Labels that an older release stored stay without effect until one changes.
 *
 * @param spec has its route and its volume settings
 * @throws ShoalError `invalidSpec {field}`, `failedPrecondition`
 */
export function withRollout(view: StoreView, spec: ServiceSpec, row?: ServiceRow): ServiceSpec {
  if (row !== undefined) checkOpenCanary(row, spec);
  const current = row?.current.spec;
  const isSame = keepsLabels(Object.values(RolloutLabel), spec, current);
  const rollout = isSame ? current?.rollout : parseRolloutLabels(spec.labels);
  if (rollout === undefined) return { ...spec, rollout };
  const name = rollout.canaryShare > 0 ? RolloutLabel.canary : RolloutLabel.maxErrors;
  if (spec.route === undefined)
    throw labelError(`label ${name} needs an HTTP route: set ${RouteLabel.host}`);
  const obstacle = rollout.canaryShare > 0 ? obstacleToCanary(view, spec, current) : undefined;
  if (obstacle !== undefined)
    throw labelError(
      `label ${name} cannot be used with ${obstacle}, because the canary runs beside an old task`,
    );
  return { ...spec, rollout };
}

/** A spec that needs no new tasks leaves the canary running beside its old task, whatever the labels now say. */
function checkOpenCanary({ current, lifecycle }: ServiceRow, spec: ServiceSpec): void {
  if (openCanary(lifecycle) !== undefined && isExclusive(spec) && isSameVersion(current.spec, spec))
    throw refused(
      `service ${spec.name} cannot have an exclusive volume while its canary runs beside an old task: first promote it or roll back`,
    );
}

function obstacleToCanary(
  view: StoreView,
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
): string | undefined {
  if (current !== undefined && !isSameVersion(current, spec) && hasImageVolumes(view, spec))
    return "an image's VOLUME that x-shoal.mounts does not declare disposable";
  if (isExclusive(spec)) return 'an exclusive volume';
  const hasHostPort = spec.endpoint?.ports.some(
    ({ publishMode, publishedPort }) => publishMode === PublishMode.host && publishedPort > 0,
  );
  const isGlobal = spec.mode?.mode?.kind === 'global';
  return isGlobal && hasHostPort === true ? 'a host port of a global service' : undefined;
}

/** Ends a service's canary, so that its update continues. @throws ShoalError `conflict` if it has none */
export function promoteChange(service: ServiceRow, clusterMs: number): Change<string> {
  const { id, lifecycle, lifecycleVersion } = service;
  if (lifecycle === undefined || openCanary(lifecycle) === undefined)
    throw new ShoalError(
      'conflict',
      `service ${service.current.spec.name} has no canary to promote`,
    );
  const facet = { table: Table.services, key: id, facet: Facet.lifecycle };
  const value = promoted(lifecycle, clusterMs);
  return {
    reason: value.message,
    reads: [readServiceSpec(id, service), readOf(facet, lifecycleVersion)],
    claims: [],
    ops: [putOp(facet, { kind: 'serviceLifecycle', value })],
    result: id,
    needsFreshView: true,
  };
}
