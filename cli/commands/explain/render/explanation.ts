import { shortList } from '../../../../common/pure/text/phrases.ts';
import { parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type {
  NodeVerdict,
  ServiceExplanation,
  SuggestedChange,
  WaitingTasks,
} from '../../../../proto/http/explanation.ts';
import { humanAgo } from '../../../render/age.ts';
import { renderTable } from '../../../render/table.ts';
import { compareNatural, printable, printableLines } from '../../../render/text.ts';

/** Above this many nodes, the table lists only the first few with each verdict. */
const nodesShownMax = 20;
const nodesPerVerdict = 3;
const tasksShownMax = 6;

/** The output of `shoal explain`. */
export function renderExplanation(explanation: ServiceExplanation, nowMs: number): string {
  const { Name, Summary, Notes, Waiting } = explanation;
  const head = printableLines([Summary, ...Notes]);
  return [head, ...Waiting.map((group) => renderGroup(Name, group, nowMs))].join('\n');
}

function renderGroup(service: string, group: WaitingTasks, nowMs: number): string {
  const { Cause, Blocked, Message, TaskCount, Tasks, Nodes, Changes } = group;
  const names = Tasks.slice(0, tasksShownMax).map(({ Name }) => Name);
  const more = TaskCount > names.length ? ` and ${TaskCount - names.length} more` : '';
  const createdAtMs = Math.min(...Tasks.map(({ CreatedAt }) => parseRfc3339(CreatedAt) ?? nowMs));
  const age = Cause === 'ended' ? '' : ` (created ${humanAgo(createdAtMs, nowMs)})`;
  const subject = TaskCount === 0 ? service : `${names.join(', ')}${more}${age}`;
  const details = [
    ...(Nodes.length === 0 ? [] : verdictLines(Nodes)),
    ...(Cause === 'placement' && Blocked ? changeLines(Changes) : []),
  ];
  const lines = [`${subject}: ${Message}`, ...details.map((line) => `  ${line}`)];
  return lines.map((line) => `${printable(line).trimEnd()}\n`).join('');
}

function verdictLines(all: readonly NodeVerdict[]): readonly string[] {
  const nodes = all.toSorted((left, right) => compareNatural(left.Name, right.Name));
  const rows =
    nodes.length <= nodesShownMax
      ? nodes.flatMap(rowsOf)
      : [...Map.groupBy(nodes, verdictsOf)].flatMap(([verdicts, alike]) => {
          const more = alike.length - nodesPerVerdict;
          const shown = alike.slice(0, nodesPerVerdict).flatMap(rowsOf);
          return more > 0 ? [...shown, [`${more} more`, verdicts, 'see --json']] : shown;
        });
  return renderTable(['NODE', 'VERDICT', 'DETAIL'], rows).trimEnd().split('\n');
}

function verdictsOf({ Problems }: NodeVerdict): string {
  return Problems.map(({ Verdict }) => Verdict).join(', ') || 'fits';
}

function rowsOf({ Name, Problems }: NodeVerdict): readonly (readonly string[])[] {
  if (Problems.length === 0) return [[Name, 'fits', '']];
  return Problems.map(({ Verdict, Detail }, at) => [at === 0 ? Name : '', Verdict, Detail]);
}

function changeLines(changes: readonly SuggestedChange[]): readonly string[] {
  if (changes.length === 0) return ['To place a task, add a node that meets its requirements.'];
  return [
    'Smallest changes that would place a task:',
    ...changes.flatMap(({ Description, Commands, Nodes }) => [
      `- ${Description} (then fits on ${shortList(Nodes.toSorted(compareNatural))})`,
      ...Commands.map((command) => `    ${command}`),
    ]),
  ];
}
