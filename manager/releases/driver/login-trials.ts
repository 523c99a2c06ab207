// Tries each new login service with a request without credentials, before the site that asks it gets its new spec.
import { routesOf, routeTitle } from '../../../common/pure/service-routes.ts';
import { newProbedRoute, type ProbedRoute } from '../../../proto/gen/objects.ts';
import type { ForwardAuth, HttpRoute, ServiceSpec } from '../../../proto/gen/specs.ts';
import { isOpenOnPurpose } from '../../specs/access-guards.ts';
import { isSameLogin, isTurnedOff, loginService } from '../../specs/forward-auth.ts';
import { loginProbe } from '../../specs/route-probe.ts';
import { partsOf } from '../../specs/stack.ts';
import type { DecideTime } from '../../store/decider.ts';
import { hasFeature } from '../../store/levels.ts';
import { isAsleep } from '../../store/replicas.ts';
import type { PartRow } from '../../store/tables/stacks.ts';
import type { StartProbe } from '../../traffic/route-probes.ts';
import { RouteTrial } from '../../traffic/route-trial.ts';
import { untriedLogins } from '../guards.ts';
import { dependenciesOf } from '../kept-logins.ts';
import { faultWith, isSettled, type PartProgress, type ReleaseEvidence } from '../progress.ts';
import type { Scope } from './steps.ts';

/** A login service that is up may be silent for this long. */
const silenceMs = 30_000;

interface Subject {
  readonly part: PartRow;
  readonly spec: ServiceSpec;
  readonly route: HttpRoute;
  readonly login: ForwardAuth;
}

/** A login that has not passed, with what speaks against it. */
export interface OpenLogin {
  readonly login: ForwardAuth;
  /** The site that waits for it. A site on which the login service depends cannot. */
  readonly waiting: PartRow | undefined;
  readonly evidence: Omit<ReleaseEvidence, 'kind'> & { readonly kind: 'fatal' | 'unready' };
}

/** The trials of one release, on the monotonic clock. A new leader repeats them. */
export class LoginTrials {
  readonly releaseId: string;
  readonly #start: StartProbe | undefined;
  /** By the names of the part and the route. */
  readonly #trials = new Map<string, Subject & { trial: RouteTrial; sinceMs: number }>();

  constructor(releaseId: string, start: StartProbe | undefined) {
    this.releaseId = releaseId;
    this.#start = start;
  }

  poll(scope: Scope, all: readonly PartProgress[], now: DecideTime): readonly OpenLogin[] {
    const { view, stack, release } = scope;
    return all.flatMap(({ part }) => {
      const { service: spec } = part.spec;
      return (spec ? untriedLogins(view, stack, spec) : []).flatMap(({ name, login }) => {
        const route = routesOf(spec).find((one) => one.name === name);
        const own = all.find((one) => one.part.spec.service?.name === login.service);
        if (!spec || !route) return [];
        const subject = { part, spec, route, login };
        const evidence =
          own && !isSettled(own) ? against(subject, 'unready') : this.#try(scope, subject, now);
        const first = own ? [own.part, ...dependenciesOf(partsOf(view, release), own.part)] : [];
        return evidence
          ? { login, evidence, waiting: first.includes(part) ? undefined : part }
          : [];
      });
    });
  }

  /** Adds the statuses of the logins to those of the routes. */
  withResults(probed: readonly ProbedRoute[]): readonly ProbedRoute[] {
    const all = new Map(probed.map((one) => [`${one.service}/${one.route}`, one]));
    for (const [key, { part, route, trial }] of this.#trials) {
      const known = all.get(key) ?? newProbedRoute({ service: part.spec.name, route: route.name });
      if (trial.status) all.set(key, { ...known, login: trial.status });
    }
    return [...all.values()];
  }

  /** Any refusal passes, because the probe is about no real request. */
  #try(
    { view, release }: Scope,
    subject: Subject,
    { nowMs }: DecideTime,
  ): OpenLogin['evidence'] | undefined {
    const { part, spec, route, login } = subject;
    // A rollback and a schedule bring no new login, and must not fail for an old one.
    if (release.rollbackTo !== 0 || release.isScheduled) return undefined;
    const target = loginService(view, login);
    if (!target) return against(subject, 'fatal');
    if (isAsleep(target) || isTurnedOff(target)) return undefined;
    const key = `${part.spec.name}/${route.name}`;
    const { trial, sinceMs } = this.#trials.getOrInsertComputed(key, () => ({
      ...subject,
      trial: new RouteTrial(loginProbe(route, login, target.current.spec), this.#start),
      sinceMs: nowMs,
    }));
    if (!trial.status) trial.poll(view, target, nowMs, true);
    if (!trial.status) return against(subject, nowMs - sinceMs < silenceMs ? 'unready' : 'fatal');
    if (trial.status >= 300 || isOpenOnPurpose(spec, route) || !hasFeature(view, 'openRoutes'))
      return undefined;
    const cause = `the login service ${login.service} admits everyone to ${routeTitle(route.name)} of ${part.spec.name}: it has answered GET ${login.path} without credentials with status ${trial.status}. Check forward_auth, or set "open: true" in the route if ${route.path} is open on purpose`;
    return { kind: 'fatal', fault: faultWith(part.spec.name, cause) };
  }
}

function against(
  { part, route, login }: Subject,
  kind: 'fatal' | 'unready',
): OpenLogin['evidence'] {
  const cause = `${routeTitle(route.name)} of ${part.spec.name} cannot reach its login service ${login.service} on port ${login.port}`;
  return { kind, fault: faultWith(part.spec.name, cause) };
}

export function hasPassed(open: readonly OpenLogin[], login: ForwardAuth): boolean {
  return !open.some((one) => isSameLogin(one.login, login));
}
