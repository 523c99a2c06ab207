import { shortList } from '../../../../common/pure/text/phrases.ts';
import type {
  DoctorCheck,
  DoctorFinding,
  DoctorReport,
} from '../../../../proto/http/doctor-report.ts';
import { printableLines } from '../../../render/text.ts';

/** Maximum number of findings shown for one check; the rest are only counted. */
const findingsMax = 6;
const statusWidth = 6;
const nameWidth = 15;

const labels = { ok: 'OK', skipped: 'SKIP', warn: 'WARN', fail: 'FAIL' } as const;

/** The screen of `doctor`: a line for each check or finding, then what could not be checked, then the totals. */
export function renderDoctor(report: DoctorReport): string {
  const lines = [
    ...report.Checks.flatMap(checkLines),
    ...skippedLines(report.Checks),
    '',
    totalsLine(report),
  ];
  return printableLines(lines);
}

function checkLines({ Name, Description, Status, Findings }: DoctorCheck): string[] {
  if (Status === 'ok') return [row(labels.ok, Name, Description)];
  const problems = Findings.filter((finding) => finding.Status !== 'skipped');
  const shown = problems.slice(0, findingsMax);
  const lines = shown.flatMap((finding, index) => [
    row(labels[finding.Status], Name, findingText(finding)),
    ...(finding.Fix === shown[index + 1]?.Fix ? [] : fixLines(finding)),
  ]);
  return [...lines, ...moreLines(problems.length - shown.length)];
}

/** Renders the skipped checks. A reason that applies to several checks is shown once. */
function skippedLines(checks: readonly DoctorCheck[]): string[] {
  const skipped = checks.flatMap(({ Name, Findings }) =>
    Findings.filter(({ Status }) => Status === 'skipped').map((finding) => ({ Name, finding })),
  );
  const groups = [...Map.groupBy(skipped, ({ finding }) => findingText(finding))];
  const lines = groups
    .slice(0, findingsMax)
    .flatMap(([text, group]) => [
      labels.skipped.padEnd(statusWidth) + group.map(({ Name }) => Name).join(', '),
      row('', '', text),
      ...group.slice(0, 1).flatMap(({ finding }) => fixLines(finding)),
    ]);
  return [...lines, ...moreLines(groups.length - findingsMax)];
}

function findingText({ Nodes, Message }: DoctorFinding): string {
  return Nodes.length === 0 ? Message : `${shortList(Nodes)}: ${Message}`;
}

function fixLines({ Fix }: DoctorFinding): string[] {
  return Fix === '' ? [] : [row('', '', `fix: ${Fix}`)];
}

function moreLines(count: number): string[] {
  return count > 0 ? [row('', '', `… and ${String(count)} more; --json lists all`)] : [];
}

function row(status: string, name: string, text: string): string {
  return status.padEnd(statusWidth) + name.padEnd(nameWidth) + text;
}

function totalsLine({ Scope, Nodes, Checks }: DoctorReport): string {
  const nodes = Nodes.length === 1 ? '1 node' : `${String(Nodes.length)} nodes`;
  const words = { fail: 'failed', warn: 'with warnings', skipped: 'incomplete', ok: 'passed' };
  const counts = Object.entries(words).flatMap(([status, word]) => {
    const count = Checks.filter(({ Status }) => Status === status).length;
    return count === 0 ? [] : [`${String(count)} ${word}`];
  });
  return `Checks of ${Scope === 'cluster' ? nodes : 'this node only'}: ${counts.join(', ')}.`;
}
