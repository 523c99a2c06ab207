import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { operationKinds, outcomeOf, table } from '../../../../manager/operations/table.ts';

const page = new URL('../../../../docs/reference/operations.md', import.meta.url).pathname;

const firsts = {
  staging: 'A request stores its release, which takes a moment',
  removal: '`stack rm` or `compose down` removes the stack',
  expiry: 'An expired preview is being removed',
  'update-start': 'A scheduled update has changed no service yet',
  update: 'A scheduled update has changed a service',
  release: 'A deploy or a plain rollback is in progress',
  'data-rollback': '`stack rollback --data` is in progress',
  swap: 'A data rollback swaps the volumes',
  held: 'A failed data rollback keeps services stopped',
  command: '`compose stop`, `start` or `restart` is in progress',
  job: 'A job runs, also by its schedule',
  'one-off': 'A one-off runs',
  copying: 'A move, restore or backup copies while the tasks run',
  finishing: 'A move, restore or backup stops the tasks, or has waited to stop them',
  resuming: 'The tasks start again after that, for at most two minutes',
  waiting: 'A move, restore, drain or requested backup waits',
  'waiting-backup': 'A scheduled backup waits',
  draining: 'A drain has yet to move a volume whose tasks run',
  reboot: "`cluster reboot` has drained the node of the stack's data",
  maintenance: '`cluster reboot`, `upgrade` or `rm` is in progress',
};

function tableText() {
  const rows = Object.keys(table).map((first) => [
    firsts[first],
    ...['wait', 'refuse', 'interrupt'].map((outcome) =>
      operationKinds.filter((second) => outcomeOf(first, second) === outcome).join(', '),
    ),
  ]);
  const head = ['first', 'these wait', 'these are refused', 'these go ahead, and may cut it'];
  return [
    `| ${head.join(' | ')} |`,
    '|---|---|---|---|',
    ...rows.map((row) => `| ${row.join(' | ')} |`),
  ].join('\n');
}

test('docs/reference/operations.md has the table, and explains each of its operations', async () => {
  const text = readFileSync(page, 'utf8');
  expect(Object.keys(firsts)).toEqual(Object.keys(table));
  for (const kind of operationKinds)
    expect(text).toMatch(new RegExp(`^\\| (?:[\\w-]+, )*${kind}(?:, [\\w-]+)* \\|`, 'm'));
  await expect(text.replace(/^\| first \|.*(?:\n\|.*)*/m, tableText)).toMatchFileSnapshot(page);
});
