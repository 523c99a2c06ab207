import { expect, test } from 'vitest';

import { isVersionTag, newerTags } from '../../../../../common/pure/images/tag-versions.ts';

test.each([
  [
    '5.82.1',
    '5.9.0 5.82.10 5.130.2 5.131 6 6.0.3 10.0.0 5.131.0-alpine 11.0.0-rc.1',
    '5.130.2',
    '10.0.0',
  ],
  ['5.82.1-alpine', '5.83.0-alpine 5.84.0-alpine3.20 5.85.0 6.0.0-rc1-alpine', '5.83.0-alpine', ''],
  ['17', '16 17 17.2 18 19beta1 19rc1 20270104 270104 2027 4815162 99e1234', '', '18'],
  ['4.5.2', '4.5.20270104 4.6.4815162 2021.12.16 4.5.1000', '4.5.1000', ''],
  ['v2.9', 'v2.11 2.12 v3.0', 'v2.11', 'v3.0'],
  ['pg16', 'pg17 18', '', 'pg17'],
  ['22.04', '22.4 24.04 24.10', '', '24.10'],
  ['2026.12.1', '2026.12.4 2027.1.0 2027.2.0b1', '2026.12.4', '2027.1.0'],
  ['bookworm-20260110', 'bookworm-20270104 trixie-20270105', '', 'bookworm-20270104'],
  ['20260110', '20270104 48151623 20991399', '', '20270104'],
  ['18', '17 18', '', ''],
  ['7.0.0-rc.1', '6.9.0 7.0.0-rc.2 7.1.0-rc.1 8.0.0-rc.1', '', ''],
  ['7.0.0-rc.1', '7.0.0 8.0.0-rc.1', '7.0.0', ''],
  ['3.14-rc-alpine', '3.14 3.14-alpine 3.15-rc-alpine', '3.14-alpine', ''],
  ['19beta1', '19rc1 19 20beta1', '19', ''],
  ['1.2-dev', '1.3-dev 1.4', '1.3-dev', ''],
  ['1.2-src', '1.3-src 1.4', '1.3-src', ''],
])('newer than %s', (running, tags, sameMajor, laterMajor) => {
  expect(newerTags(`app:${running}`, tags.split(' '))).toEqual({ sameMajor, laterMajor });
});

test('a major version of MariaDB has two numbers, and one of PostgreSQL has one', () => {
  expect(
    ['mariadb:10.6.4', 'postgres:10.6.4'].map((tag) => newerTags(tag, ['10.6.9', '10.11.2'])),
  ).toEqual([
    { sameMajor: '10.6.9', laterMajor: '10.11.2' },
    { sameMajor: '10.11.2', laterMajor: '' },
  ]);
});

test.each([
  'latest',
  'stable-alpine',
  '4815162',
  '3f2a1bc',
  'abc1234',
  'sha-1234567',
  '1.2-g3f2a1bc',
  '1-\u001B[2J',
])('%j has no version', (tag) => expect(isVersionTag(tag)).toBe(false));
