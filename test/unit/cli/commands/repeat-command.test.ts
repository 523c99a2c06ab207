import { expect, test } from 'vitest';

import { commandWith } from '../../../../cli/commands/repeat-command.ts';
import { askQuestions } from '../../../../cli/commands/stacks/questions.ts';

test.for([
  [['deploy', '-f', 'my app.yml'], "shoal deploy -f 'my app.yml' --yes"],
  [['deploy', '--', 'shop'], 'shoal deploy --yes -- shop'],
  [['compose', 'run', 'web', 'rake', 'A=b'], 'shoal compose run --yes web rake A=b'],
  [
    ['compose', 'run', '-e', 'PW=secret', '--env=KEY=secret', 'web'],
    `shoal compose run --yes -e PW="\${PW:?}" --env=KEY="\${KEY:?}" web`,
  ],
])('%j with a further flag is %s', ([words, wanted]) => {
  expect(commandWith({ words }, ['--yes'])).toBe(wanted);
});

test('the advised command lacks the ids that match no question', async () => {
  const words = 'deploy --accept data/2 --accept origin --accept=mount/db:/old'.split(' ');
  const context = { words, err: () => undefined, terminal: { isInteractive: () => false } };
  const questions = ['origin', 'data/4'].map((ID) => ({ ID, Text: '', Consent: 'explicit' }));
  const accept = ['data/2', 'origin', 'mount/db:/old'];
  await expect(askQuestions(context, questions, { accept })).rejects.toThrow(
    /run: shoal deploy --accept origin --accept data\/4$/,
  );
});
