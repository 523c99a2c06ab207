// Turns the descriptions of problems, risks, questions, keys and labels into pages for the terminal.
import {
  knownLabels,
  type KnownLabel,
  serviceLabels,
} from '../../../../common/pure/labels/labels.ts';
import { type ProblemKind, problemKinds } from '../../../../proto/http/problems.ts';
import { riskKinds } from '../../../../proto/http/risks.ts';
import type { PlanQuestion } from '../../../../proto/http/stacks.ts';
import {
  type KeyDescription,
  type KeySection,
  keySections,
  labelFallback,
  labelPage,
  labelType,
} from './keys.ts';
import { updateOrUpdates } from './key-texts.ts';
import { problemTexts } from './problem-texts.ts';
import { questionTexts } from './question-texts.ts';

export interface Topic {
  readonly type: 'problem' | 'risk' | 'question' | 'key' | 'label';
  readonly name: string;
  /** The label that a key sets. */
  readonly label?: string | undefined;
  /** Markdown, with links that are relative to docs/reference. A paragraph that begins with a space is code. */
  readonly paragraphs: readonly string[];
  /** The pages to read besides those that the paragraphs link to. */
  readonly pages: readonly string[];
}

const columns = 80;
const link = /\[([^\]]+)\]\(([^)]+)\)/g;

const places = {
  project: 'is a key of `x-shoal` at the top of a Compose file.',
  service: "is a key of a service's `x-shoal` in a Compose file.",
  compose: 'is a key of `x-shoal` that you rarely need: an ordinary Compose key sets its label.',
  command: 'is a key of `x-shoal` that you need not write: a command sets its label.',
};

export const topics: readonly Topic[] = [
  ...Object.values(problemTexts).flatMap((texts) => Object.entries(texts).map(problemTopic)),
  ...Object.entries(riskKinds).map(riskTopic),
  ...[...Map.groupBy(questionTexts, ({ ID }) => ID)].map(questionTopic),
  ...keySections.flatMap(({ place, keys }) => keys.map((one) => keyTopic(one, place))),
  ...knownLabels.filter(({ name }) => !serviceLabels.has(name)).map(labelTopic),
];

function problemTopic([name, text]: [string, string]): Topic {
  const paragraphs = [
    `${name} is a problem with the severity ${problemKinds[name as ProblemKind]}.`,
    text,
    'While the problem lasts, `shoal status` shows its cause and what to do.',
  ];
  return { type: 'problem', name, paragraphs, pages: ['problems.md'] };
}

function riskTopic([name, { when, until }]: [string, { when: string; until: string }]): Topic {
  const paragraphs = [
    `${name} is a risk: nothing has failed yet.`,
    when,
    `\`shoal risk ls\` shows what to do. If you can live with the risk, \`shoal risk accept\` hides it until ${until}.`,
  ];
  return { type: 'risk', name, paragraphs, pages: ['risks.md'] };
}

function questionTopic([id, cases]: [string, PlanQuestion[]]): Topic {
  const paragraphs = [
    `${id} is a question that Shoal asks before it changes a stack.`,
    ...cases.map(({ Text, Consent }) => `${Text} ${consentText(Consent)}`),
    `To answer yes in advance, add \`--accept ${id}\`, with the id that the plan shows.`,
  ];
  const [name = ''] = id.split('/');
  return { type: 'question', name, paragraphs, pages: ['releases.md#questions'] };
}

function consentText(consent: PlanQuestion['Consent']): string {
  return consent === 'explicit'
    ? 'Without a terminal, the command needs `--accept`, and `--yes` is not enough.'
    : 'Without a terminal, the command needs `--yes` or `--accept`.';
}

function keyTopic(one: KeyDescription, place: KeySection['place']): Topic {
  const { key: name, label } = one;
  const paragraphs = [
    `${name} ${places[place]}`,
    one.about,
    ...(/^updates?\b/.test(name) ? [updateOrUpdates] : []),
    `Type: ${one.type}\nDefault: ${one.default}\nLabel: ${label?.name ?? 'none'}`,
    one.example.replaceAll(/^/gm, '    '),
  ];
  const pages = [...(label ? [labelPage(label)] : []), 'x-shoal.md'];
  return { type: 'key', name, label: label?.name, paragraphs, pages };
}

function labelTopic(label: KnownLabel): Topic {
  const paragraphs = [
    `${label.name} is a label of a ${label.on}. It has no key in \`x-shoal\`.`,
    `Type: ${labelType(label)}\nDefault: ${labelFallback(label)}`,
  ];
  return { type: 'label', name: label.name, paragraphs, pages: [labelPage(label), 'x-shoal.md'] };
}

export function topicText({ paragraphs, pages }: Topic): string {
  const linked = paragraphs.flatMap((text) => [...text.matchAll(link)].map(([, , to = '']) => to));
  const paths = [...linked, ...pages].map((page) =>
    page.startsWith('../') ? page.replace('..', 'docs') : `docs/reference/${page}`,
  );
  const body = paragraphs.map((text) => (text.startsWith(' ') ? text : wrap(plain(text))));
  return `${body.join('\n\n')}\n\n${['Read more in the manual:', ...new Set(paths)].join('\n  ')}\n`;
}

/** Drops the targets of links, and quotes code as the CLI's messages do. */
export function plain(markdown: string): string {
  return markdown.replaceAll(link, '$1').replaceAll(/`"?(.*?)"?`/g, '"$1"');
}

export function wrap(text: string): string {
  return text.replaceAll(new RegExp(`(?=.{${columns + 1}})(.{1,${columns}}) `, 'g'), '$1\n');
}
