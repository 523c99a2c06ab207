// Reasons that the stories do not reach, as managers store them, each with its sentence.
import { expect, test } from 'vitest';
import { marksOf } from '../../../../../manager/reports/usage/history-marks.ts';
import { entryCodes } from '../../../../../manager/reports/timeline/codes.ts';
import { readTimeline } from '../../../../../manager/reports/timeline/read-timeline.ts';
import { sentenceCodes } from '../../../../../manager/reports/timeline/sentences.ts';
import { newTimelineLine } from '../../../../../proto/gen/changeset.ts';
import { DeciderRig } from '../../../../lib/deciders/decider-rig.ts';
import { expectGolden } from '../../../../lib/golden.ts';

const rig = new DeciderRig();
rig.node('n1');
rig.service('web', {});
for (const slot of [1, 2]) rig.fixture.task(`t${slot}`, { serviceId: 'web', slot });

function entriesOf(reason, changes, actor = 'user:ada') {
  const line = newTimelineLine({ reason, changes, actor, applied: true, revision: 99 });
  const selection = { services: undefined, sinceMs: 0, limit: Infinity };
  return readTimeline(rig.view, [line], selection).Entries;
}

const messagesOf = (...record) => entriesOf(...record).map(({ Message }) => Message);

/** The rows that a record lists, and the reasons to try with them. */
const catalogue = {
  '': `cluster founded|cluster update|cluster restored from a backup|cluster recovered from a lost quorum
    root rotation completed|route settings update|level 3|token create ci (operator)|token remove ci
    registry login r.test:5000|registry logout r.test:5000|image push web:1|image push web:1: no changes
    maintenance of stack shop on|maintenance of stack shop off
    image remove web:1|image copied|image pinned: shop_db to db:1@sha256:1|image pin upkeep|incident upkeep|spare image upkeep|file tree upload|volume repository set|rebalance
    notifier ops was added|notifier ops is tested|notifier ops has a new message: 1 problem began|notifier ops was sent a message
    key created: acme-account|key created: internal-ca|certificate ordered: a.test|ACME challenge published: a.test
    certificate issued: a.test|certificate failed: a.test|certificate unused: a.test|certificate removed: a.test
    backup requested: the cluster|backup stored: the cluster|volume copy remove: data on n1
    task access web exec in web.1: sh|task access web copy to web.1:/a: b|task access web copy from web.1:/a
    task access web forward to db.1: port 5432|task access web close the terminal in web.1
    task access web kill web.1: signal HUP|task access web something new|something new: {detail} $&`,
  'update fileTrees/f spec': 'volume seed data|volume seed end data',
  'update nodes/n1 spec': `node joined|node promoted|node demoted|node has another address|node status|node update
    node status: without its Docker Engine|manager comes back without its log|something new`,
  'update secrets/key spec': 'secret update|secret update: no changes',
  'update stacks/shop status': `stack shop removed|release 3 of stack shop started as a rollback to release 1: db, web
    release 3 of stack shop started: no changes|the classes of the paths of stack shop changed|the origin of stack shop changed
    an unfinished request to change stack shop was given up`,
  'update services/web lifecycle': `update in progress: the canary gets 5% of the requests for 60 s
    update in progress: canary promoted|update waiting for db to be healthy|rollback in progress|manually requested rollback
    update completed: 9 requests served, 0 failed|update rolled back because the new tasks failed 9 of 10 requests
    rollback paused due to failure or early termination of task gone|service cannot be allocated
    job run|job resumes|job failed|cron run|cron run skipped: an earlier run is still active|rebalance|automatic rebalance
    autoscaling starts at 2|autoscaling from 2 to 7 (341 requests in flight, target 50 per replica)
    autoscaling from 2 to 1 (the labels set new bounds)|autoscaling from 1 to 0 (asleep after 5 min without requests)
    autoscaling from 0 to 1 (woken by a request)|autoscaling is at its maximum of 7 (900 requests in flight)
    autoscaling is no longer limited by its maximum|autoscaling is off|something new`,
  'update services/web placement': `no suitable node|waiting for db to be healthy|a move waits
    volume data is on n1, which is down`,
  'update services/web desired,update tasks/t1 desired,create tasks/t2': 'rebalance',
  'update tasks/t1 desired,update tasks/t2 desired': `scale down|global service|job|rolling update|task failed
    task completed|node is gone|node reboots|group is on another node|node no longer meets constraints|move cancelled|no suitable node
    volume is moved, restored or backed up|tasks cannot be allocated|waiting for db to be healthy|something new`,
  'update volumes/data status': `volume created: data on n1|volume adopt: /srv/a on n1|volume adopted: data on n1
    volume recover: data on n1, from its stale copy|volume found: data on n1|volume failed over: conf on n1|volume remove: data
    volume is gone, so the next task starts empty: data on n1|shared volumes placed: data, logs on n1|host path placed: /srv/pg on n1
    volume was never created, so the next task may use another node: data on n1|volume prune: data on n1, n2
    volume move: data, logs to n2|volume move failed: data|volume move cancelled: data|volume stays: data on n1
    volume cannot move: data (no node has room)|volume restore: data from snapshot 0a1b2c3d|volume restore done: data
    volume restore failed: data|volume backup: data|volume backup done: data|volume backup failed: data
    backup requested: data|backup stored: data|backup failed: data|backup schedule: data|something new`,
};

test('each reason has a sentence or is left out, and an unknown one stays readable', async () => {
  const lines = Object.entries(catalogue).flatMap(([changes, reasons]) =>
    reasons.split(/\||\n +/).map((reason) => {
      const [message = '(left out)'] = messagesOf(reason, changes.split(',').filter(Boolean));
      return `${reason}\n    ${message}\n`;
    }),
  );
  await expectGolden(lines.join(''), 'explain/reasons.txt');
});

test('a container that joins a network is named by its node', () => {
  expect(messagesOf('network attach', ['create attachments/a'], 'node:n1')).toEqual([
    'a container on n1 joined an overlay network',
  ]);
});

test.each([
  ['autoscaling from 2 to 7 (341 requests in flight)', ['scaling']],
  ['autoscaling from 2 to 1 (the labels set new bounds)', ['scaling']],
  ['autoscaling from 1 to 0 (asleep after 5 min without requests)', ['scaling']],
  ['autoscaling from 0 to 1 (woken by a request)', ['scaling']],
  ['update rolled back because the new tasks failed 9 of 10 requests', ['release']],
  ['autoscaling is at its maximum of 7 (900 requests in flight)', []],
  ['update completed', []],
])('charts mark "%s" as %j', (reason, kinds) => {
  const marks = marksOf(entriesOf(reason, ['update services/web lifecycle']));
  expect(marks.map(({ Kind }) => Kind)).toEqual(kinds);
});

test.each([
  ['scale up', 'create tasks/t1', 'task-created'],
  ['scale down', 'update tasks/t1 desired', 'task-stopped'],
  ['no suitable node', 'update tasks/t1 placement', 'task-waiting'],
  ['update completed', 'update services/web lifecycle', 'rollout-complete'],
  ['node status: down', 'update nodes/n1 status', 'node-status'],
  ['node joined', 'create nodes/n1', 'node-joined'],
  ['something new', 'update nodes/n1 spec', 'other'],
])('"%s" with "%s" has the code %s', (reason, change, Code) => {
  expect(entriesOf(reason, [change])).toMatchObject([{ Code }]);
});

/** True if the sentence only repeats the words of its code, as "secret … was created" does. */
function repeatsCode([code, text]) {
  const filler =
    /^(a|an|the|of|for|from|into|its|was|were|is|are|has|being|service|cluster|node|floating|http|stored)$/;
  const words = text
    .replaceAll(/\{\w+\}|'s/g, '')
    .toLowerCase()
    .match(/\w+/g);
  const known = code.replace(/-done$/, '-completed');
  return words.every(
    (word) => filler.test(word) || known.includes(word.replace(/(ed|s)$/, '').slice(0, 4)),
  );
}

// A released code must not leave this page.
test('docs/reference/timeline.md lists every code', async () => {
  const codes = [...new Map([...sentenceCodes(), ...Object.entries(entryCodes)])];
  const plain = codes
    .filter(repeatsCode)
    .map(([code]) => `\`${code}\``)
    .toSorted();
  const rows = codes
    .filter((entry) => !repeatsCode(entry))
    .map(([code, text]) => [code, text.replace('to 1 replica', 'to … replicas')])
    .map(([code, text]) => `| \`${code}\` | ${text.replaceAll(/\{\w+\}(?: \{where\})?/g, '…')} |\n`)
    .toSorted();
  await expect(`# Timeline codes

Each entry of [\`shoal timeline --json\`](../guides/timeline.md) has a \`Code\`. Codes do not change, and later releases add some. The wording of \`Message\` may change.

These codes name their event: ${plain.join(', ')}.

| other code | the entry says |
|---|---|
${rows.join('')}`).toMatchFileSnapshot('../../../../../docs/reference/timeline.md');
});
