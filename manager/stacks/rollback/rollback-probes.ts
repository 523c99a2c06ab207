import { routesOf, routeTitle } from '../../../common/pure/routes/service-routes.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import {
  newProbedRoute,
  PartAction,
  type ProbedRoute,
  type Release,
} from '../../../proto/gen/objects.ts';
import type { RouteProbe } from '../../../proto/gen/routes.ts';
import { isGoodStatus, probeOf } from '../../specs/routes/route-probe.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { StartProbe } from '../../traffic/route-probes.ts';
import { RouteTrial } from '../../traffic/route-trial.ts';
import { gatewayTimeout, type FailedProbe } from '../release/rules/route-probes.ts';
import { partsOf, serviceOfPart } from '../rules/stack.ts';

/** A route that fails, or a node that does not respond, delays the verdict by at most this time. */
const waitMsMax = 10_000;

/** Probes each route at the end of a rollback, and a failing one until it passes. A failure fails the command, but undoes nothing: that would bring back a version known to be bad. */
export class RollbackProbes {
  readonly #release: Release;
  readonly #start: StartProbe | undefined;
  readonly #trials = new Map<string, RouteTrial>();
  #untilMs: number | undefined;

  constructor(release: Release, start: StartProbe | undefined) {
    this.#release = release;
    this.#start = start;
  }

  /** A requested rollback may fail and be rolled back itself, which needs new probes. */
  isFor(release: Release | undefined): boolean {
    return release?.id === this.#release.id && release.state === this.#release.state;
  }

  /** The results, as fields of the release. Undefined while a probe is under way. */
  poll(view: StoreView, nowMs: number): Partial<Release> | undefined {
    const parts = partsOf(view, this.#release);
    if (!parts.some(({ step }) => step)) return {};
    this.#untilMs ??= nowMs + waitMsMax;
    const failures: string[] = [];
    const probed: ProbedRoute[] = [];
    let isOpen = false;
    for (const part of parts) {
      const service = serviceOfPart(view, part);
      const isPruned = part.spec.action === PartAction.partRemove && !this.#release.failure;
      if (service === undefined || isPruned) continue;
      const { spec } = service.current;
      for (const probe of routesOf(spec).flatMap((route) => probeOf(route, spec) ?? [])) {
        const trial = this.#trial(service, probe);
        if (trial.poll(view, service, nowMs, true)) isOpen = true;
        if (trial.status === undefined) continue;
        const after = trial.status || gatewayTimeout;
        probed.push(newProbedRoute({ service: part.spec.name, route: probe.route, after }));
        if (!isGoodStatus(after)) failures.push(`${part.spec.name} ${answerText(trial)}`);
      }
    }
    if (isOpen && nowMs < this.#untilMs) return undefined;
    return { siteFailure: shortList(failures), probed };
  }

  /** Probes a failing route again. Returns its status once that is good. */
  repeat(view: StoreView, { service, probe }: FailedProbe, nowMs: number): number | undefined {
    const trial = this.#trial(service, probe);
    trial.poll(view, service, nowMs, true);
    return isGoodStatus(trial.status) ? trial.status : undefined;
  }

  /** A `service update` may change the probe, which then needs a new trial. */
  #trial({ id }: ServiceRow, probe: RouteProbe): RouteTrial {
    const key = JSON.stringify([id, probe]);
    return this.#trials.getOrInsertComputed(key, () => new RouteTrial(probe, this.#start));
  }
}

function answerText({ probe: { path, route }, status }: RouteTrial): string {
  const request = `GET ${path}${route && ` on ${routeTitle(route)}`}`;
  return status ? `answers ${request} with status ${status}` : `does not answer ${request}`;
}
