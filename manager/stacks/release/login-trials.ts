// Tries each new or changed login service with a request without credentials, before the site that asks it gets its new spec.
import { routesOf, routeTitle } from '../../../common/pure/routes/service-routes.ts';
import type { ForwardAuth, HttpRoute, ServiceSpec } from '../../../proto/gen/specs.ts';
import { isOpenOnPurpose } from '../../specs/routes/access-guards.ts';
import { isSameLogin, isTurnedOff, loginService } from '../../specs/routes/forward-auth.ts';
import { loginProbe, probeOf } from '../../specs/routes/route-probe.ts';
import { isChanged, partsOf } from '../rules/stack.ts';
import type { DecideTime } from '../../store/decider.ts';
import { hasFeature } from '../../store/levels.ts';
import { isAsleep } from '../../store/replicas.ts';
import type { PartRow } from '../../store/tables/stacks.ts';
import type { StartProbe } from '../../traffic/route-probes.ts';
import { RouteTrial } from '../../traffic/route-trial.ts';
import { untriedRoutes } from './rules/guards.ts';
import { dependenciesOf } from '../rollback/rules/kept-logins.ts';
import { faultWith, isSettled, type PartProgress, type ReleaseEvidence } from './rules/progress.ts';
import type { Scope } from './steps.ts';

/** A login service may be silent, or answer with errors, for this long. While no node reports a probe, only the release's timeout applies. */
const patienceMs = 30_000;

interface Subject {
  readonly part: PartRow;
  readonly spec: ServiceSpec;
  readonly route: HttpRoute;
  readonly login: ForwardAuth;
}

type LoginEvidence = ReleaseEvidence & { readonly kind: 'fatal' | 'unready' };

/** A login that has not passed, with what speaks against it. */
export interface OpenLogin {
  readonly login: ForwardAuth;
  readonly site: PartRow;
  /** The login service's part and its dependencies. The site waits for the login unless it is among them. */
  readonly needed: readonly PartRow[];
  readonly evidence: LoginEvidence;
}

interface Trial {
  readonly calls: RouteTrial;
  /** 0 without a response. */
  status: number;
  /** When a node first reported a probe, and for how long nodes have reported them since. */
  firstMs?: number;
  forMs: number;
}

/** The trials of one release, on the monotonic clock. A new leader repeats them. */
export class LoginTrials {
  readonly releaseId: string;
  readonly #start: StartProbe | undefined;
  /** By the names of the part and the route. */
  readonly #trials = new Map<string, Trial>();

  constructor(releaseId: string, start: StartProbe | undefined) {
    this.releaseId = releaseId;
    this.#start = start;
  }

  poll(scope: Scope, all: readonly PartProgress[], now: DecideTime): readonly OpenLogin[] {
    const { view, stack, release } = scope;
    // A rollback and a schedule bring no new login, and must not fail for an old one.
    const isJudged = release.rollbackTo === 0 && !release.isScheduled;
    return all.flatMap(({ part }) => {
      const { service: spec } = part.spec;
      const untried = spec ? untriedRoutes(view, stack, spec) : [];
      return routesOf(spec).flatMap((route) => {
        const login = route.guards?.forwardAuth;
        if (!spec || !login) return [];
        const own = all.find((one) => one.part.spec.service?.name === login.service);
        if (!untried.includes(route) && !(isJudged && own && isChanged(own.part))) return [];
        const subject = { part, spec, route, login };
        const isUp = own === undefined || isSettled(own);
        if (isUp && !isJudged) return [];
        const evidence = isUp ? this.#try(scope, subject, now) : against(subject, 'unready');
        const needed = own ? [own.part, ...dependenciesOf(partsOf(view, release), own.part)] : [];
        return evidence ? { login, site: part, needed, evidence } : [];
      });
    });
  }

  #try({ view }: Scope, subject: Subject, { nowMs }: DecideTime): LoginEvidence | undefined {
    const { part, spec, route, login } = subject;
    const target = loginService(view, login);
    if (!target) return against(subject, 'fatal');
    if (isAsleep(target) || isTurnedOff(target)) return undefined;
    const trial = this.#trials.getOrInsertComputed(`${part.spec.name}/${route.name}`, () => ({
      calls: new RouteTrial(loginProbe(route, login, target.current.spec), this.#start),
      status: 0,
      forMs: 0,
    }));
    // A cluster with a manager of 0.7.0 refuses `open: true`, which is the remedy.
    const isStrict = hasFeature(view, 'openRoutes');
    const acceptsErrors = !isStrict || probeOf(route, spec) === undefined;
    const isAnswer = (status: number): boolean =>
      status > 0 && (acceptsErrors || (status !== 404 && status < 500));
    if (!isAnswer(trial.status)) {
      trial.calls.status = undefined;
      trial.calls.poll(view, target, nowMs, true);
      const reported = trial.calls.status as number | undefined;
      if (reported !== undefined) {
        trial.status = reported;
        trial.firstMs ??= nowMs;
        trial.forMs = nowMs - trial.firstMs;
      }
    }
    const { status, forMs } = trial;
    if (!isAnswer(status))
      return against(subject, forMs < patienceMs ? 'unready' : 'fatal', status);
    if (status >= 300 || isOpenOnPurpose(spec, route) || !isStrict) return undefined;
    const cause = `the login service ${login.service} admits everyone to ${routeTitle(route.name)} of ${part.spec.name}: it has answered GET ${login.path} without credentials with status ${status}. Check forward_auth, or set "open: true" in the route if ${route.path} is open on purpose`;
    return { kind: 'fatal', fault: faultWith(part.spec.name, cause) };
  }
}

function against(
  { part, route, login }: Subject,
  kind: LoginEvidence['kind'],
  status = 0,
): LoginEvidence {
  const site = `${routeTitle(route.name)} of ${part.spec.name}`;
  const cause =
    status === 0
      ? `${site} cannot reach its login service ${login.service} on port ${login.port}`
      : `the login service ${login.service} of ${site} answers GET ${login.path} with status ${status}. Check forward_auth, or set "probe: off" in the route if that is its refusal`;
  return { kind, fault: faultWith(part.spec.name, cause) };
}

export function hasPassed(open: readonly OpenLogin[], login: ForwardAuth): boolean {
  return !open.some((one) => isSameLogin(one.login, login));
}
