import { routesOf, routeTitle } from '../../../common/pure/service-routes.ts';
import { PartAction, type Release } from '../../../proto/gen/objects.ts';
import { shortList } from '../../../proto/http/doctor-report.ts';
import { isGoodStatus, probeOf } from '../../specs/route-probe.ts';
import { hasFeature } from '../../store/levels.ts';
import type { StoreView } from '../../store/view.ts';
import type { StartProbe } from '../../traffic/route-probes.ts';
import { RouteTrial } from '../../traffic/route-trial.ts';
import { partsOf, serviceOfPart } from '../stack.ts';

/** A node that does not respond delays the verdict by at most this time. */
const waitMsMax = 10_000;

/** Probes each route once at the end of a rollback. A failure is only reported: undoing the rollback would bring back a version known to be bad. */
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

  /** Describes the routes that fail; empty if none does. Undefined while a probe is under way. */
  poll(view: StoreView, nowMs: number): string | undefined {
    const parts = partsOf(view, this.#release);
    if (!hasFeature(view, 'rollbackProbes') || !parts.some(({ step }) => step)) return '';
    this.#untilMs ??= nowMs + waitMsMax;
    const failures: string[] = [];
    let isOpen = false;
    for (const part of parts) {
      const service = serviceOfPart(view, part);
      const isPruned = part.spec.action === PartAction.partRemove && !this.#release.failure;
      if (service === undefined || isPruned) continue;
      const { spec } = service.current;
      for (const probe of routesOf(spec).flatMap((route) => probeOf(route, spec) ?? [])) {
        const key = `${part.id}/${probe.route}`;
        const trial = this.#trials.get(key) ?? new RouteTrial(probe, this.#start);
        this.#trials.set(key, trial);
        if (trial.poll(view, service, nowMs, false)) isOpen = true;
        else if (trial.status !== undefined && !isGoodStatus(trial.status))
          failures.push(`${part.spec.name} ${answerText(trial)}`);
      }
    }
    return isOpen && nowMs < this.#untilMs ? undefined : shortList(failures);
  }
}

function answerText({ probe: { path, route }, status }: RouteTrial): string {
  const request = `GET ${path}${route && ` on ${routeTitle(route)}`}`;
  return status ? `answers ${request} with status ${status}` : `does not answer ${request}`;
}
