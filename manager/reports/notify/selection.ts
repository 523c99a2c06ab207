// Decides what a notifier that is limited to kinds of events or to stacks is told.
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import { asId } from '../../../common/pure/ids.ts';
import { hostsOf } from '../../../common/pure/routes/service-routes.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import {
  IncidentKind,
  Table,
  type NotifierSpec,
  type StackCopy,
} from '../../../proto/gen/objects.ts';
import type { NotifierEvent } from '../../../proto/http/notifiers.ts';
import type { Problem, ProblemSubject } from '../../../proto/http/problems.ts';
import { stacksOfVolume } from '../../stacks/plan/rules/owners.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { copyOf, lacks } from '../../stacks/rules/stack-copy.ts';
import { incidentKeys } from '../../store/tables/incidents.ts';
import type { NotifierRow } from '../../store/tables/notifiers.ts';
import type { StoreView } from '../../store/view.ts';
import { openProblems } from './problem-tracker.ts';
import type { News } from './verdicts.ts';

const failures: ReadonlySet<NotifierEvent> = new Set(['problems', 'failed-releases', 'failovers']);

export function wants({ events }: NotifierSpec, event: NotifierEvent): boolean {
  if (events.length === 0 || events.includes(event)) return true;
  return events.includes('failures') && failures.has(event);
}

/** A problem that has been announced stays selected, or a change of the notifier would pass for its end. */
export function selectProblems(
  view: StoreView,
  { spec, state }: NotifierRow,
  problems: readonly Problem[],
): readonly Problem[] {
  const open = new Set(openProblems(state.problems).map(({ id }) => id));
  const covers = ({ Subject }: Problem): boolean => isSelected(view, spec, stacksOf(view, Subject));
  return problems.filter((one) => open.has(one.ID) || (wants(spec, 'problems') && covers(one)));
}

export function selectNews(view: StoreView, spec: NotifierSpec, news: News): News {
  const isUpdate = ({ Stack }: { readonly Stack: string }): boolean =>
    wants(spec, 'updates') && isSelected(view, spec, [Stack]);
  const covers = ({ Volume }: { readonly Volume: string }): boolean =>
    isSelected(view, spec, stacksOfVolume(view, volumeOfCopy(Volume)));
  return {
    verdicts: news.verdicts.filter(
      ({ Stack, Succeeded }) =>
        wants(spec, Succeeded ? 'successful-releases' : 'failed-releases') &&
        isSelected(view, spec, [Stack]),
    ),
    losses: news.losses.filter(
      (one) =>
        (wants(spec, 'problems') || wants(spec, 'failovers')) && (!one.Volume || covers(one)),
    ),
    failovers: news.failovers.filter((one) => wants(spec, 'failovers') && covers(one)),
    images: news.images.filter(isUpdate),
    tags: news.tags.filter(isUpdate),
  };
}

/** A notifier of a copy's source is not told about the copy. */
function isSelected(view: StoreView, spec: NotifierSpec, stacks: readonly string[]): boolean {
  const isMuted = (copy: StackCopy | undefined): boolean =>
    lacks(copy, 'alerts') && copy?.sources.some((source) => hasStack(spec, source)) === true;
  if (stacks.length === 0) return spec.stacks.length === 0;
  return stacks.some((stack) => hasStack(spec, stack) && !isMuted(copyOf(view, stack)));
}

function hasStack({ stacks }: NotifierSpec, stack: string): boolean {
  return stacks.length === 0 || isInScope({ stacks, grants: [] }, stack);
}

/** The stacks to which a subject belongs. A node and the cluster belong to none. */
export function stacksOf(view: StoreView, subject: ProblemSubject): readonly string[] {
  return [...new Set(ownersOf(view, subject))].filter(Boolean);
}

function ownersOf(view: StoreView, { Type, ID }: ProblemSubject): readonly string[] {
  switch (Type) {
    case 'stack':
      return [ID];
    case 'service': {
      const service = view.service(asId<'service'>(ID));
      if (service !== undefined) return [stackOf(service.current.spec)];
      // A kill is a problem also after the removal of its service.
      const kills = view.rowsBy(Table.incidents, incidentKeys.ofKind(IncidentKind.incidentKill));
      return kills.flatMap(({ record }) => (record.serviceId === ID ? record.stack : []));
    }
    case 'network': {
      const network = view.network(asId<'network'>(ID));
      return network ? [stackOf(network.spec)] : [];
    }
    case 'volume':
      return stacksOfVolume(view, volumeOfCopy(ID));
    case 'domain':
      return view
        .servicesWithRoutes()
        .flatMap(({ current: { spec } }) => (hostsOf(spec).includes(ID) ? stackOf(spec) : []));
    case 'node':
    case 'cluster':
      return [];
  }
}
