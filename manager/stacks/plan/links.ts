// Puts the links of a request into the specs.
import { shortList } from '../../../common/pure/text/phrases.ts';
import {
  LinkRole,
  newGroupLink,
  newGroupSettings,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import type { ProjectService } from '../../../proto/ports/stack-api.ts';
import { isSameSpec } from '../../store/earlier-spec.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { isJobSpec } from '../../store/job.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { hasOptedOut, linksOf } from '../../volumes/rules/groups/groups.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import type { PlanDraft } from './draft.ts';
import { shortName } from '../rules/stack.ts';
import { sharedServices } from '../../specs/services/shares.ts';
import { proxiesAskedFor } from '../../../common/pure/stacks/proxy-marks.ts';
import { Table } from '../../../proto/gen/objects.ts';

const roles = {
  member: LinkRole.linkMember,
  hub: LinkRole.linkHub,
  guest: LinkRole.linkGuest,
  required: LinkRole.linkRequired,
} as const;

/** A request without `Group` leaves the stored links as they are. */
export function withLinks(
  draft: PlanDraft,
  spec: ServiceSpec,
  { groupFacts }: ProjectService,
): ServiceSpec {
  const { view, stack } = draft;
  const stored = serviceNamed(view, spec.name)?.current.spec.group;
  if (groupFacts === undefined) return { ...spec, group: stored };
  const links = groupFacts.Links.map(({ Key, Network, Role, Reason }) =>
    newGroupLink({
      key: Network ? networkKey(Network, Key) : `${stack}/${Key}`,
      role: roles[Role],
      reason: Reason,
    }),
  );

  if (links.length === 0 || isGlobal(spec)) return spec;
  return { ...spec, group: newGroupSettings({ links, nodeId: stored?.nodeId ?? '' }) };
}

/** True when the specs differ at most in links that do not count yet, or that are not worth another run of a job. */
export function isSameButIdleLinks(
  view: StoreView,
  before: ServiceSpec,
  after: ServiceSpec,
): boolean {
  const wouldRun = isJobSpec(after) && !isScheduled(after);
  const [one, other] = [before, after].map((spec) =>
    newGroupSettings({ links: wouldRun ? [] : linksOf(view, spec) }),
  );
  return isSameSpec({ ...before, group: one }, { ...after, group: other });
}

/** Notes the services that need each other although no link can keep them together. */
export function checkUnlinked(draft: PlanDraft, { current: { spec } }: ServiceRow): void {
  const { view, stack } = draft;
  const Service = shortName(stack, spec);
  const target = sharedServices(view, spec).find(({ service }) => !isGlobal(service.current.spec));
  if (isGlobal(spec) && target !== undefined) {
    const Message = `it is global, but shares the container of ${target.service.current.spec.name}, which is not: give both the same mode`;
    draft.errors.push({ Service, Message });
  }
  const hubKeys = new Set(
    linksOf(view, spec)
      .filter(({ role }) => role === LinkRole.linkHub)
      .map(({ key }) => key),
  );
  if (hubKeys.size === 0 || spec.oneOff !== undefined) return;
  const names = view
    .services()
    .map(({ current }) => current.spec)
    .filter(
      (one) => one.group === undefined && !isGlobal(one) && !isJobSpec(one) && !hasOptedOut(one),
    )
    .filter((one) => guestKeys(view, one).some((key) => hubKeys.has(key)))
    .map(({ name }) => name);
  if (names.length === 0) return;
  const Message = `it routes only to the containers on its own node, and nothing keeps ${shortList(names)} there: run "shoal deploy" in their projects, or add constraints`;
  draft.warnings.push({ Service, Message });
}

/** The links that a deploy would give a service that was stored without links, as by `service create`. */
function guestKeys(view: StoreView, { task }: ServiceSpec): readonly string[] {
  if (task?.container === undefined) return [];
  const { labels, env } = task.container;
  return proxiesAskedFor(
    labels,
    env.map((entry) => entry.replace(/=.*/s, '')),
  ).flatMap((kind) =>
    task.networks.map(({ target }) =>
      networkKey(view.row(Table.networks, target)?.spec.name ?? '', kind),
    ),
  );
}

function networkKey(network: string, key: string): string {
  return `@${network}/${key}`;
}

function isGlobal({ mode }: ServiceSpec): boolean {
  return mode?.mode?.kind.startsWith('global') === true;
}
