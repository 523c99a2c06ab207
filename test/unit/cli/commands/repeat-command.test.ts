import { expect, test } from 'vitest';

import { commandWith } from '../../../../cli/commands/repeat-command.ts';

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
