import { counted } from '../timeline/names.ts';
import { serviceSubject, type Finding, type ProblemSources } from './finding.ts';

/** Reports the routes whose tasks fail too many requests. */
export function routeFindings({ view, nowMs, failingRoutes = [] }: ProblemSources): Finding[] {
  return failingRoutes.flatMap(({ serviceId, forMs, windowMs, figures, isUnready }): Finding[] => {
    const service = view.service(serviceId);
    if (service === undefined) return [];
    const { name } = service.current.spec;
    if (isUnready)
      return [
        {
          kind: 'route-failing',
          subject: serviceSubject(service),
          cause: `service ${name} was not ready for ${counted(Math.ceil(figures.errors), 'waiting request')} in the last minute`,
          remedy: `see why it does not start or listen with "shoal service ps ${name}" and "shoal service logs ${name}"`,
        },
      ];
    const percent = Math.round((100 * figures.errors) / figures.requests);
    const counts = `${Math.ceil(figures.errors)} of ${Math.ceil(figures.requests)}`;
    return [
      {
        kind: 'route-failing',
        subject: serviceSubject(service),
        cause: `the route of service ${name} fails ${percent}% of its requests (${counts} in the last ${Math.ceil(windowMs / 1000)} s)`,
        remedy: `look for the cause with "shoal service logs ${name}"`,
        sinceMs: nowMs - forMs,
      },
    ];
  });
}
