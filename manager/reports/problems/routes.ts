import { counted, listed } from '../../../common/pure/text/phrases.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ForwardAuth } from '../../../proto/gen/specs.ts';
import { isBeingRestarted } from '../../stacks/commands/rules/commands.ts';
import { failedProbes, type FailedProbe } from '../../stacks/release/rules/route-probes.ts';
import {
  activeRelease,
  currentRelease,
  previousRelease,
  servicesOfStack,
  stackOf,
} from '../../stacks/rules/stack.ts';
import { upSinceMs } from '../../specs/tasks/exits.ts';
import { servesTraffic } from '../../specs/tasks/serving.ts';
import { isAsleep, isStopped, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { failuresOf, type FailingRoute, type FailureStreak } from '../../traffic/failing-routes.ts';
import { serviceSubject, type Finding, type ProblemSources } from './finding.ts';
import { isJustWritten } from './stuck-tasks.ts';
import { serviceCondition } from '../../stacks/release/rules/current-condition.ts';
import { LoginLabel } from '../../../common/pure/labels/labels.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { routeTitle } from '../../../common/pure/routes/service-routes.ts';
import {
  turnedOffText,
  newLogins,
  loginService,
  loginFault,
  isTurnedOff,
} from '../../specs/routes/forward-auth.ts';

/** A route that begins to fail within this time after a release names it. A quiet site's first visitor may come late. */
const afterReleaseMs = 1_800_000;

type Text = Pick<Finding, 'cause' | 'remedy'>;

/** Reports the routes that fail too many requests, all of their few, or their probes after a rollback. */
export function routeFindings({ view, nowMs, failingRoutes = [] }: ProblemSources): Finding[] {
  const ofVisitors = failingRoutes.flatMap((route): Finding[] => {
    const service = view.service(route.serviceId);
    if (service === undefined) return [];
    if (isStopped(service.current.spec) && !isBeingRestarted(view, service)) return [];
    if (awaitsStart(view, service, route, nowMs)) return [];
    const sinceMs = nowMs - route.forMs;
    const plain = withRelease(view, service, sinceMs, textOf(service.current.spec.name, route));
    const text = withStopped(view, service, withNewcomer(view, service, plain));
    const subject = serviceSubject(service);
    const lastMs =
      'streak' in route
        ? sinceMs + route.streak.lastMs - route.streak.firstMs
        : nowMs - route.windowMs;
    return [{ ...text, kind: 'route-failing', subject, sinceMs, lastMs }];
  });
  const probed = view.rows(Table.stacks).flatMap((stack) => failedProbes(view, stack));
  return [...ofVisitors, ...probed.map(probeFinding), ...loginFindings(view)];
}

/** Requests that found no task during a stop say nothing about the start that follows it. */
function awaitsStart(view: StoreView, row: ServiceRow, one: FailingRoute, nowMs: number): boolean {
  if (!('streak' in one) || one.streak.taskless < failuresOf(one.streak)) return false;
  if (nowMs - one.forMs > row.current.writtenAtMs || !isJustWritten(row, nowMs)) return false;
  return serviceCondition(view, row, nowMs).State === 'starting';
}

/** Says why `site` cannot ask its login service. One whose tasks fail has a problem of its own, and a release may still be creating it. */
export function loginOutage(
  view: StoreView,
  site: ServiceRow,
  login: ForwardAuth,
): string | undefined {
  if (isTurnedOff(site) || activeRelease(view.row(Table.stacks, stackOf(site.current.spec))))
    return undefined;
  const target = loginService(view, login);
  const isOff = target && isTurnedOff(target) && !isBeingRestarted(view, target);
  return loginFault(login, target?.current.spec) ?? (isOff ? turnedOffText(login) : undefined);
}

function loginFindings(view: StoreView): Finding[] {
  return view.servicesWithRoutes().flatMap((site) => {
    const { spec } = site.current;
    return newLogins(spec).flatMap(({ name, login }): Finding[] => {
      const fault = loginOutage(view, site, login);
      if (fault === undefined) return [];
      const cause = `${routeTitle(name)} of service ${spec.name} answers 503: ${fault}`;
      const remedy = `bring ${login.service} back, or change the label ${routeLabel(LoginLabel.forwardAuth, name)}`;
      return [{ kind: 'route-failing', subject: serviceSubject(site), cause, remedy }];
    });
  });
}

function probeFinding({ release, service, probe: { route, path } }: FailedProbe): Finding {
  const { spec } = service.current;
  return {
    kind: 'route-failing',
    subject: serviceSubject(service),
    cause: `${routeTitle(route)} of service ${spec.name} has failed GET ${path} since the rollback in release ${release.number} of ${stackOf(spec)}`,
    remedy: `look for the cause with "shoal stack logs ${stackOf(spec)}"; if that page need not work, set x-shoal.route.probe to another path, or "off"`,
    sinceMs: release.endedAtMs,
  };
}

/** True for the failing route of a service that is down, which has the better cause. */
export function repeatsServiceDown(finding: Finding, all: readonly Finding[]): boolean {
  return (
    finding.kind === 'route-failing' &&
    all.some(({ kind, subject }) => kind === 'service-down' && subject.ID === finding.subject.ID)
  );
}

function textOf(name: string, route: FailingRoute): Text {
  const seeLogs = `look for the cause with "shoal service logs ${name}"`;
  const seeStart = `see why it does not start or listen with "shoal service ps ${name}" and "shoal service logs ${name}"`;
  if ('streak' in route) {
    const { streak } = route;
    const total = failuresOf(streak);
    return {
      cause: `${routeTitle(route.route)} of service ${name} has failed its last ${total} requests: ${failuresText(streak)}`,
      remedy: `${streak.taskless === total ? seeStart : seeLogs}; one request that succeeds ends this problem`,
    };
  }
  const { figures, windowMs, isUnready } = route;
  const errors = Math.ceil(figures.errors);
  if (isUnready) {
    const cause = `service ${name} was not ready for ${counted(errors, 'waiting request')} in the last minute`;
    return { cause, remedy: seeStart };
  }
  const percent = Math.round((100 * figures.errors) / figures.requests);
  const counts = `${errors} of ${Math.ceil(figures.requests)} in the last ${Math.ceil(windowMs / 1000)} s`;
  const cause = `${routeTitle(route.route)} of service ${name} fails ${percent}% of its requests (${counts})`;
  return { cause, remedy: seeLogs };
}

function failuresText({ errors, abandoned, taskless, missing }: FailureStreak): string {
  const kinds = [
    [errors, 'got a 5xx status'],
    [abandoned, 'got no answer before the client gave up'],
    [missing, 'got a 4xx status for a page that worked before'],
    [taskless, 'found no running task'],
  ] as const;
  return listed(kinds.filter(([count]) => count > 0).map((kind) => kind.join(' ')));
}

/** Adds a possible cause: the failures began soon after a release that can be undone. */
function withRelease(view: StoreView, service: ServiceRow, sinceMs: number, text: Text): Text {
  const name = stackOf(service.current.spec);
  const stack = name === '' ? undefined : view.row(Table.stacks, name);
  const release = currentRelease(stack);
  if (!stack || release?.rollbackTo !== 0 || !previousRelease(view, stack)) return text;
  if (sinceMs >= (activeRelease(stack)?.startedAtMs ?? Infinity)) return text;
  if (sinceMs < release.startedAtMs || sinceMs > release.endedAtMs + afterReleaseMs) return text;
  return {
    cause: `${text.cause}; that began after release ${release.number} of ${stack.id}`,
    remedy: `${text.remedy}; if the release is the cause, run "shoal stack rollback ${stack.id}"`,
  };
}

/** Adds a possible cause: a service of the stack is younger than a task, which may know its name by a former address. */
function withNewcomer(view: StoreView, service: ServiceRow, text: Text): Text {
  const { spec } = service.current;
  if (stackOf(spec) === '') return text;
  const starts = view.tasksOfService(service.id).filter(servesTraffic).map(upSinceMs);
  // The release that created the service went on to create its siblings, which had no former address.
  const { endedAtMs: siblingsAtMs = 0 } =
    view
      .row(Table.stacks, stackOf(spec))
      ?.releases.history.findLast(({ startedAtMs }) => startedAtMs <= service.createdAtMs) ?? {};
  const newcomer = servicesOfStack(view, stackOf(spec)).find(
    (one) => one.createdAtMs >= siblingsAtMs && starts.some((atMs) => atMs < one.createdAtMs),
  );
  if (newcomer === undefined) return text;
  const why = `${newcomer.current.spec.name} was created after ${spec.name} had started`;
  const restart = `if ${spec.name} looks names up only once, as nginx does, run "shoal service update --force ${spec.name}"`;
  return { cause: `${text.cause}; ${why}`, remedy: `${restart}; otherwise ${text.remedy}` };
}

/** Adds the likely cause: the service, or another of its stack, is scaled to 0. */
function withStopped(view: StoreView, service: ServiceRow, text: Text): Text {
  const stack = stackOf(service.current.spec);
  const stopped = [service, ...(stack === '' ? [] : servicesOfStack(view, stack))].find(
    (row) => replicasOf(row) === 0 && !isAsleep(row) && !isBeingRestarted(view, row),
  );
  if (stopped === undefined) return text;
  const { name } = stopped.current.spec;
  const [state, scale] = isStopped(stopped.current.spec)
    ? ['stopped', 'run "shoal compose start"']
    : ['scaled to 0', `run "shoal service scale ${name}=1"`];
  return {
    cause: `${text.cause}; ${name} is ${state}`,
    remedy:
      stopped === service
        ? `${scale}, or remove the route`
        : `if it needs ${name}, ${scale}; otherwise ${text.remedy}`,
  };
}
