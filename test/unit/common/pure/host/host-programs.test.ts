import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

import {
  distributions,
  hostPackages,
  isOlder,
  oldPackages,
  versionIn,
} from '../../../../../common/pure/host/host-programs.ts';

test('the install page has the table; --update rewrites it', async () => {
  const head = ['package', 'for', 'least', ...distributions];
  const rows = hostPackages.map(({ name, purpose, least, shipped }) => [
    `\`${name}\``,
    purpose,
    least,
    ...shipped,
  ]);
  const table = [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`);
  const file = new URL('../../../../../docs/reference/install.md', import.meta.url).pathname;
  const [before, after] = readFileSync(file, 'utf8').split(/^\| package \| for .*\n(?:\|.*\n)*/m);
  await expect(before + table.join('') + after).toMatchFileSnapshot(file);
});

test.for([...distributions.entries()])(
  'no package is too old in distribution %i, %s',
  ([index]) => {
    expect(
      oldPackages(new Map(hostPackages.map(({ name, shipped }) => [name, shipped[index]]))),
    ).toEqual([]);
  },
);

test.for([
  ['nftables v1.0.9 (Old Doc Yak #3)', '1.0.9'],
  ['ip utility, iproute2-6.1.0, libbpf 1.1.2', '6.1.0'],
  ['Docker version 20.10.24+dfsg1, build 5d6db84', '20.10.24'],
  ['restic 0.14.0 compiled with go1.19.8 on linux/amd64', '0.14.0'],
  ['dmsetup\t2:1.02.185-2', '1.02.185'],
  ['3:20221126-1+deb12u1', '20221126'],
  ['lego version dev linux/amd64', ''],
  ['(none)', ''],
])('reads the version in "%s"', ([text, version]) => {
  expect(versionIn(text)).toBe(version);
});

test('compares versions by their numbers', () => {
  const versions = ['0.9.8', '1.0', '1.0.1', '1.0.2', '1.0.10', '1.1', ''];
  expect(versions.filter((one) => isOlder(one, '1.0.2'))).toEqual(['0.9.8', '1.0', '1.0.1']);
});
