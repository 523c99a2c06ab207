import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import type { Risk } from '../../../../proto/http/risks.ts';
import { renderList } from '../../../render/format.ts';
import { printableLines } from '../../../render/text.ts';

/** How many risks of one kind `status` lists; the rest are only counted. */
const perKindMax = 3;

/** The section of `status`. It is empty without any risk. */
export function renderRisks(risks: readonly Risk[]): string {
  const open = risks.filter(({ Accepted }) => Accepted === undefined);
  const hidden = risks.length - open.length;
  const subject = `${hidden} accepted ${hidden === 1 ? 'risk is' : 'risks are'}`;
  return printableLines([
    ...openLines(open, perKindMax),
    ...(hidden === 0 ? [] : [`${subject} hidden: see "shoal risk ls".`]),
  ]);
}

/** The text of `risk ls`. */
export function renderAllRisks(risks: readonly Risk[]): string {
  if (risks.length === 0) return 'No risks.\n';
  const open = risks.filter(({ Accepted }) => Accepted === undefined);
  const accepted = risks.flatMap((risk) =>
    risk.Accepted
      ? [causeLine(risk), `    accepted by ${risk.Accepted.By} on ${risk.Accepted.At.slice(0, 10)}`]
      : [],
  );
  const undo = 'To show one in "shoal status" again, run "shoal risk unaccept ID".';
  const sections = [
    openLines(open, Infinity),
    accepted.length > 0 ? ['Accepted:', ...accepted, undo] : [],
  ];
  return sections.map(printableLines).filter(Boolean).join('\n');
}

/** The text of `risk ls --format`. */
export function formatRisks(risks: readonly Risk[], format: string): string {
  const rows = risks.map(({ ID, Kind, Accepted, Cause, Remedy }) => [
    ID,
    Kind,
    Accepted !== undefined,
    Cause,
    Remedy,
  ]);
  return renderList(['ID', 'Kind', 'Accepted', 'Cause', 'Remedy'], rows, format);
}

/** Risks with the same remedy stand together above it. */
function openLines(open: readonly Risk[], max: number): readonly string[] {
  if (open.length === 0) return [];
  const byKind = [...Map.groupBy(open, ({ Kind }) => Kind)];
  const shown = byKind.flatMap(([, same]) => same.slice(0, max));
  return [
    'Risks:',
    ...[...Map.groupBy(shown, ({ Remedy }) => Remedy)].flatMap(([remedy, same]) => [
      ...same.map(causeLine),
      `    ${remedy}`,
    ]),
    ...byKind
      .filter(([, { length }]) => length > max)
      .map(
        ([kind, { length }]) =>
          `  … and ${length - max} more of the kind ${kind}: see "shoal risk ls"`,
      ),
    `${open.length} ${open.length === 1 ? 'risk needs' : 'risks need'} attention. To hide one, run "shoal risk accept ID" with the id in brackets.`,
  ];
}

function causeLine({ ID, Cause }: Risk): string {
  return `  ${Cause} [${shellQuote(ID)}]`;
}
