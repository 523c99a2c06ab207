import { shortList } from '../../../../common/pure/text/phrases.ts';
import { parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type {
  PlannedGroup,
  PlannedPath,
  PlannedService,
  PlanNote,
  ReleaseSummary,
  StackPlan,
  StackSummary,
} from '../../../../proto/http/stacks.ts';
import { humanAgo } from '../../../render/age.ts';
import { renderList } from '../../../render/format.ts';
import { compareNatural, printableLines } from '../../../render/text.ts';
import { expiryText, previewLines } from './previews.ts';
import { standbyLine } from '../../standby/render/standby-plans.ts';
import { checkpointCell, checkpointText } from './checkpoints.ts';

interface ListOptions {
  /** Wall time. */
  readonly nowMs: number;
  /** The value of `--format`. */
  readonly format?: string | undefined;
}

const signs: Readonly<Record<PlannedService['Action'], string>> = {
  create: '+',
  update: '~',
  replace: '~',
  restart: '~',
  unchanged: '=',
  remove: '-',
  orphan: '?',
};

const downtimes: Readonly<Record<PlannedService['Downtime'], string>> = {
  none: 'no downtime',
  rolling: 'replicas restart in turn',
  brief: 'down until the new task has started',
};

/** One line a service, then the plan's warnings. */
export function renderPlan(
  {
    Stack,
    Preview,
    Checkpoint,
    Services,
    Groups = [],
    Creates,
    HostPaths = [],
    Standbys = [],
    Schedules = [],
    Warnings,
    Errors,
  }: StackPlan,
  orphanText = 'not in the project; it stays without --prune',
): string {
  const width = Math.max(0, ...Services.map(({ Name }) => Name.length));
  const lines = [
    ...Services.map(
      (one) =>
        `${signs[one.Action]} ${one.Name.padEnd(width)}  ${one.Action === 'orphan' ? orphanText : serviceText(Stack, one)}`,
    ),
    ...Creates.map(({ Kind, Name }) => `+ ${Kind} ${Name}`),
    ...HostPaths.map(hostPathText),
    ...Schedules.map((line) => `~ ${line}`),
    ...Standbys.map(standbyLine),
    ...Groups.flatMap(groupLines),
    ...folded(Warnings).map((warning) => `! ${noteText(warning)}`),
    ...(Checkpoint ? [`  ${checkpointText(Checkpoint, Errors.length > 0)}`] : []),
    ...previewLines(Stack, Preview),
  ];
  return printableLines(lines);
}

/** Joins the services that have the same warning. */
function folded(notes: readonly PlanNote[]): PlanNote[] {
  return [...Map.groupBy(notes, ({ Message }) => Message)].map(([Message, same]) => ({
    Service: [...new Set(same.flatMap(({ Service }) => Service ?? []))].join(', '),
    Message,
  }));
}

function groupLines({ Services, Node, Reasons }: PlannedGroup): string[] {
  return [
    `  together on ${Node}: ${Services.join(', ')}`,
    ...Reasons.map((reason) => `    ${reason}`),
  ];
}

function hostPathText({ Path, Node, State }: PlannedPath): string {
  if (State === 'missing') return `+ directory ${Path} on ${Node}, empty`;
  return `  ${Path} ${State === 'data' ? 'has its data' : 'is an empty directory'} on ${Node}`;
}

export function noteText({ Service, Message }: PlanNote): string {
  return Service ? `${Service}: ${Message}` : Message;
}

function serviceText(stack: string, service: PlannedService): string {
  const { Action, Job, Changes, Node, SharesNodeWith, Downtime } = service;
  if (Action === 'remove')
    return `${['remove', ...Changes].join(' ')}${Downtime === 'none' ? '' : `; ${downtimes[Downtime]}`}; its volumes stay`;
  // The image and the size of a new service belong together. Any other change may have commas itself.
  const outline = Changes.slice(0, Action === 'create' ? 2 : 1);
  const restarts = !Job && Action !== 'create' && Action !== 'unchanged';
  return [
    `${Action}${Job ? ' job' : ''}${outline.length > 0 ? `: ${outline.join(', ')}` : ''}`,
    ...Changes.slice(outline.length),
    rerunText(stack, service),
    Node ? `on ${Node}` : '',
    SharesNodeWith.length > 0 ? `shares a node with ${shortList(SharesNodeWith)}` : '',
    restarts ? downtimeText(service) : '',
  ]
    .filter(Boolean)
    .join('; ');
}

function downtimeText(service: PlannedService): string {
  if (service.ReadinessUnknown) return 'may be down until the new task is ready';
  if (!service.RequestsWait) return downtimes[service.Downtime];
  const advice = ' (if two versions may use its data at once, set "volumes: shared" under x-shoal)';
  return `requests wait for the new task${service.MayShareVolumes ? advice : ''}`;
}

/** Compose would start the same container again in both cases. */
function rerunText(stack: string, { Name, Action, Job, Finished }: PlannedService): string {
  const start = Job ? `job run ${stack}_${Name}` : `compose start ${Name}`;
  if (Finished) return `has finished and does not run again ("shoal ${start}" starts it)`;
  return Action === 'restart' && !Job ? 'gets new containers' : '';
}

/** The table of `stack ls`. */
export function renderStackList(
  stacks: readonly StackSummary[],
  { nowMs, format }: ListOptions,
): string {
  const hasExpiry = stacks.some(({ Preview }) => Preview) || format?.includes('Expires') === true;
  const rows = stacks
    .toSorted((left, right) => compareNatural(left.Name, right.Name))
    .map(({ Name, Services, Release, Preview, Offline }) => [
      Name,
      String(Services.length),
      String(Release?.Number ?? ''),
      // Scripts read the release's result from `{{.State}}`.
      stateText(Release?.State, format ? undefined : Offline),
      Release ? humanAgo(parseRfc3339(Release.StartedAt) ?? 0, nowMs) : '',
      ...(hasExpiry ? [expiryText(Preview, nowMs)] : []),
    ]);
  const fields = ['Name', 'Services', 'Release', 'State', 'Started'];
  return renderList(hasExpiry ? [...fields, 'Expires'] : fields, rows, format);
}

function stateText(release: string | undefined, offline: StackSummary['Offline']): string {
  return [offline, offline && release === 'succeeded' ? '' : release].filter(Boolean).join(', ');
}

/** The table of `stack history`. */
export function renderReleases(
  releases: readonly ReleaseSummary[],
  { nowMs, format }: ListOptions,
): string {
  const hasColumn = releases.some((one) => one.Checkpoint) || format?.includes('Checkpoint');
  const column = (text: string): string[] => (hasColumn ? [text] : []);
  const rows = releases.map((release) => [
    String(release.Number),
    release.State,
    release.Current ? 'current' : keptText(release),
    humanAgo(parseRfc3339(release.StartedAt) ?? 0, nowMs),
    release.Actor,
    // Scripts pass `{{.Commit}}` to git.
    `${release.Origin?.Commit?.slice(0, 8) ?? ''}${release.Origin?.Dirty && !format ? '-dirty' : ''}`,
    changesText(release, format),
    ...column(checkpointCell(release.Checkpoint)),
    release.Failure?.Cause ?? '',
  ]);
  return renderList(
    [
      'Release',
      'State',
      'Kept',
      'Started',
      'By',
      'Commit',
      'Changes',
      ...column('Checkpoint'),
      'Error',
    ],
    rows,
    format,
  );
}

function keptText({ Kept }: ReleaseSummary): string {
  return Kept ? 'yes' : 'no';
}

function changesText(
  { DataBefore, RollbackTo, Summary }: ReleaseSummary,
  format: string | undefined,
): string {
  if (DataBefore) return `data to before ${DataBefore}; ${Summary}`;
  return RollbackTo && !format ? `back to ${RollbackTo}; ${Summary}` : Summary;
}
