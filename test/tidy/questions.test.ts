// Generates the table of questions in docs/reference/releases.md; `vitest --update` rewrites it.
import { expect, test } from 'vitest';

import { questionTexts as questions } from '../../cli/commands/help/render/question-texts.ts';
import { askQuestions } from '../../cli/commands/stacks/questions.ts';
import { questionKinds } from '../../proto/http/plan-questions.ts';
import { readText, sourceFiles } from './repository.ts';

/** The weakest flag with which the CLI gets past the question without a terminal. */
async function neededFlag(question) {
  const context = { words: [], err: () => undefined, terminal: { isInteractive: () => false } };
  const choices = { none: {}, '`--yes`': { yes: true }, '`--accept`': { accept: [question.ID] } };
  const results = await Promise.allSettled(
    Object.values(choices).map((flags) => askQuestions(context, [question], flags)),
  );
  return Object.keys(choices)[results.findIndex(({ status }) => status === 'fulfilled')];
}

test('releases.md has every kind of question, with the flag that answers it', async () => {
  const described = new Set(questions.map(({ ID }) => ID.split('/')[0]));
  expect(described).toEqual(new Set(Object.keys(questionKinds)));
  const rows = await Promise.all(
    questions.map(async (one) => `| \`${one.ID}\` | ${await neededFlag(one)} | ${one.Text} |\n`),
  );
  const page = readText('docs/reference/releases.md');
  const generated = /(?<=<!-- Generated .*\n)[^]*(?=<!-- End)/;
  expect(page).toMatch(generated);
  await expect(
    page.replace(generated, `\n| id | flag | when |\n|---|---|---|\n${rows.join('')}\n`),
  ).toMatchFileSnapshot('../../docs/reference/releases.md');
});

test('no source file builds a question with a new id outside planQuestion', () => {
  const literal = /\{\s*ID: [`'].*,\s*Text\b/;
  const files = sourceFiles().filter((path) => !path.startsWith('test/'));
  expect(files.filter((path) => literal.test(readText(path)))).toEqual([]);
});
