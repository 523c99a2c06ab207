// Checks the alert rules in deploy/monitoring with promtool.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';

import { problemKinds } from '../../../proto/http/problems.ts';
import { runCommand } from '../../e2e/lib/clients.ts';

const pathOf = (name) => resolve(import.meta.dirname, '../../../deploy/monitoring', name);
const wordsIn = (name, pattern) => new Set(readFileSync(pathOf(name), 'utf8').match(pattern));

test.each([
  ['check config', 'prometheus.yml'],
  ['check config --syntax-only', 'prometheus-remote.yml'],
  ['check rules --lint-fatal', 'alerts.yml'],
  ['test rules', 'alerts.test.yml'],
])('promtool %s %s', async (command, name) => {
  const result = await runCommand(['promtool', ...command.split(' '), pathOf(name)], {});
  expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining('SUCCESS') });
});

test('every alert has a case', () => {
  const alerts = /Shoal[A-Z]\w+/g;
  expect(wordsIn('alerts.test.yml', alerts)).toEqual(wordsIn('alerts.yml', alerts));
});

test('every kind of problem has an alert', () => {
  const selected = [...wordsIn('alerts.yml', /(?<=seconds\{kind=~?")[^"]+/g)].flatMap((one) =>
    one.split('|'),
  );
  // Other series alert for these, except for maintenance and a drained node.
  const others = `no-leader quorum-at-risk node-error node-down drained-node-down
    service-down service-degraded global-service-empty update-paused update-slow job-failed
    route-certificate node-certificate root-expiring maintenance`.split(/\s+/);
  expect([...selected, ...others].toSorted()).toEqual(Object.keys(problemKinds).toSorted());
});
