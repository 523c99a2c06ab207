import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { type ServiceJob, type ServiceLifecycle, UpdateState } from '../../../proto/gen/objects.ts';
import type { PortConfig, ServiceSpec } from '../../../proto/gen/specs.ts';
import type * as Docker from '../../../proto/http/docker-objects.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { writeMeta } from '../../../proto/http/meta.ts';
import { omit } from '../../../proto/http/omit.ts';
import type { SparseFields } from '../../../proto/http/sparse.ts';
import { writeWithDefaults } from './service-defaults.ts';
import { writeEndpointSpec, writePort, writeServiceSpec } from './service-spec-writer.ts';
import { updateStateNames, enumName } from './enum-names.ts';
import type { ServiceView } from '../../../proto/ports/cluster-api.ts';

interface ServiceFormat {
  readonly insertDefaults?: boolean;
  /** True for a client whose API version has `ServiceSpec.Networks`. */
  readonly knowsLegacyNetworks?: boolean;
}

/** Formats a service as the Docker API's Service. */
export function writeService(
  service: ServiceView,
  { insertDefaults = false, knowsLegacyNetworks = false }: ServiceFormat = {},
): SparseFields<Docker.Service> {
  const write = (spec: ServiceSpec, writeSpec = writeServiceSpec): JsonRecord =>
    knowsLegacyNetworks && spec.hasLegacyNetworks
      ? withLegacyNetworks(writeSpec(spec))
      : writeSpec(spec);
  return {
    ...writeMeta(service.meta),
    Spec: write(service.spec, insertDefaults ? writeWithDefaults : writeServiceSpec),
    PreviousSpec: service.previousSpec && write(service.previousSpec),
    Endpoint: writeEndpoint(service),
    UpdateStatus: writeUpdateStatus(service.lifecycle),
    ServiceStatus:
      service.status === undefined
        ? undefined
        : {
            RunningTasks: service.status.runningTasks,
            DesiredTasks: service.status.desiredTasks,
            CompletedTasks: service.status.completedTasks,
          },
    JobStatus: service.job && writeJobStatus(service.job),
    Autoscaling: writeAutoscaling(service),
  };
}

/** `Autoscaling` is not in Docker's API. It appears only with the `shoal.scale.*` labels. */
function writeAutoscaling({
  spec,
  scale,
}: ServiceView): SparseFields<Docker.Autoscaling> | undefined {
  const { scaling } = spec;
  if (scaling === undefined) return undefined;
  return {
    Min: scaling.min,
    Max: scaling.max,
    Requests: omit.zero(scaling.requests),
    Rate: omit.zero(scaling.rate),
    CPUPercent: omit.zero(scaling.cpu),
    DownAfterSeconds: scaling.downAfterMs / 1000,
    IdleSeconds: omit.zero(scaling.idleMs / 1000),
    Asleep: isShownAsleep(spec) || undefined,
    ChangedAt: scale && formatRfc3339(scale.changedAtMs),
    Reason: scale?.reason,
  };
}

/** A shown spec has the autoscaler's count. */
export function isShownAsleep({ scaling, mode }: ServiceView['spec']): boolean {
  return (
    scaling !== undefined && mode?.mode?.kind === 'replicated' && mode.mode.value.replicas === 0
  );
}

/** Moves the networks. With a copy in `TaskTemplate`, a client's edit of the other list would be ignored. */
function withLegacyNetworks(spec: JsonRecord): JsonRecord {
  const { Networks, ...TaskTemplate } = spec['TaskTemplate'] as JsonRecord;
  return { ...spec, TaskTemplate, Networks };
}

/** A cron job that has not run yet shows the iteration of its first run: Docker's client needs one. */
function writeJobStatus({ runs }: ServiceJob): JsonRecord {
  const run = runs.at(-1);
  return {
    JobIteration: { Index: omit.zero(run?.iteration ?? 0) },
    LastExecution: run && formatRfc3339(run.startedAtMs),
  };
}

/**
 * Formats a service's `Endpoint`: the requested `Spec` and the allocated ports and addresses. Empty
 * until something is allocated.
 */
function writeEndpoint({ spec, endpoint }: ServiceView): SparseFields<Docker.Service['Endpoint']> {
  const allocated = (endpoint?.ports.length ?? 0) + (endpoint?.virtualIps.length ?? 0);
  return {
    Spec: spec.endpoint === undefined || allocated === 0 ? {} : writeEndpointSpec(spec.endpoint),
    Ports: endpoint === undefined ? undefined : omit.empty(endpoint.ports.map(writeOpenPort)),
    VirtualIPs:
      endpoint === undefined
        ? undefined
        : omit.empty(
            endpoint.virtualIps.map(({ networkId, address }) => ({
              NetworkID: omit.text(networkId),
              Addr: omit.text(address),
            })),
          ),
  };
}

function writeUpdateStatus(
  lifecycle: ServiceLifecycle | undefined,
): SparseFields<Docker.UpdateStatus> | undefined {
  if (lifecycle === undefined || lifecycle.updateState === UpdateState.updateNone) return undefined;
  const { startedAtMs, completedAtMs } = lifecycle;
  // An update that resumes for a returning node still has the completion time of its earlier run.
  const isOver = completedAtMs > 0 && completedAtMs >= startedAtMs;
  return {
    State: enumName(updateStateNames, lifecycle.updateState),
    StartedAt: startedAtMs === 0 ? undefined : formatRfc3339(startedAtMs),
    CompletedAt: isOver ? formatRfc3339(completedAtMs) : undefined,
    Message: omit.text(lifecycle.message),
  };
}

/** `Addresses` is not in Docker's API. It appears only with the label `shoal.ports.address`. */
function writeOpenPort(port: PortConfig): JsonRecord {
  return { ...writePort(port), Addresses: omit.empty(port.addresses) };
}
