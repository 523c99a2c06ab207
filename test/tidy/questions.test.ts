// Generates the table of questions in docs/reference/releases.md; `vitest --update` rewrites it.
import { expect, test } from 'vitest';

import { askQuestions } from '../../cli/commands/stack/questions.ts';
import { leaveConsents, planQuestion, questionKinds } from '../../proto/http/plan-questions.ts';
import { readText, sourceFiles } from './repository.ts';

const leave = 'leave/SERVICE/VOLUME';
const questions = [
  [
    leave,
    'A service would [lose data](project-data.md#the-record-of-a-stacks-data) that a node has seen',
    leaveConsents.seen,
  ],
  ['unset/VARIABLE', 'A service would lose the value of a variable that is no longer set'],
  [
    'major/SERVICE',
    "An image update takes a [one-way step](images.md#database-versions), or PostgreSQL's files are of another major version",
  ],
  ['version/SERVICE', "An image update cannot determine a database's version"],
  ['left-out/NAME', 'The checkpoint of a data rollback lacks writable data, which stays as it is'],
  [
    'newer/SERVICE',
    'A service outside the restored release has changed, and would run on the earlier data',
  ],
  ['older-data', 'A rollback would run a release on data from before that release'],
  [
    'older-checkpoint',
    'A data rollback names no release, and a later release has succeeded, or has failed without a checkpoint',
  ],
  [
    'newer-checkpoint',
    'A data rollback of a re-created stack names no release, and its checkpoint follows a failed release',
  ],
  [
    'mixed-data',
    'A release would start services that a failed data rollback keeps stopped. Prefer the remedy in `shoal status`',
  ],
  ['data/RELEASE', 'A data rollback sets the current data aside'],
  ['later-deploy', 'The rollback of an image update also undoes a later deploy'],
  ['repeat/SERVICE', 'An update repeats an image that failed or was rolled back'],
  [leave, 'A database would lose a volume in which no node has seen data yet'],
  ['mount/SERVICE/PATH', "An existing service's mount changes, even if a node has seen its data"],
  ['mode-volume/SERVICE/PATH', "A service's new mode leaves its image's `VOLUME` behind"],
  ['image-volume/SERVICE', "An older node cannot keep an image's `VOLUME`"],
  ['rename/SERVICE/VOLUME', 'A renamed service would start empty or on earlier data'],
  ['hostname/SERVICE/VOLUME', "RabbitMQ's data belongs to another host name"],
  [
    'container/SERVICE/PATH',
    'A [container that holds a database](volumes.md#databases-in-a-container) would be removed',
  ],
  [
    'vanished/VOLUME',
    'A volume [vanished](volumes.md#vanished-data) while unused, and would start empty',
  ],
  ['paths/NODE-ID', 'A node that may have a host path does not respond'],
  ['upload/PATH', 'Local data will be uploaded'],
  ['config/PATH', 'Shoal guesses that a path is configuration'],
  ['network/NAME', 'A missing external network will be created'],
  ['volume/NAME', 'A missing external volume will be created'],
  ['replace/SERVICE', 'A new mode requires re-creating the service'],
  [
    'origin',
    'A project that is named after its folder would take over a stack or its kept volumes from another git remote or folder',
  ],
  [leave, 'The loss is a guess, or a mount without a database was deleted', leaveConsents.guessed],
  [
    'server/SERVICE/VOLUME',
    'A path suggests [two servers on one database](volumes.md#one-server-for-a-database)',
  ],
  ['replicas/SERVICE', 'A path suggests that a database gets replicas'],
  ['major/SERVICE', 'A deploy or a rollback takes any other one-way step', 'optional'],
  ['version/SERVICE', "A deploy or a rollback cannot determine a database's version", 'optional'],
].map((row) => planQuestion(...row));

/** The weakest flag with which the CLI gets past the question without a terminal. */
async function neededFlag(question) {
  const context = { err: () => undefined, terminal: { isInteractive: () => false } };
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
