// Shows where Shoal's accept rule is inserted in DOCKER-USER, for the chains that engines and
// operators create.
import { expect, test } from 'vitest';
import { acceptRuleCalls } from '../../../../../worker/dataplane/kernel/accept-rule.ts';

const ours = '-m mark --mark 0x1000/0x1000 -j ACCEPT';
const theirs = '-s 192.0.2.0/24 -j DROP';
const end = '-j RETURN';

function calls(rules: readonly string[], head = ['-N DOCKER-USER', '-A FORWARD -j DOCKER-USER']) {
  const listing = [...head, ...rules.map((rule) => `-A DOCKER-USER ${rule}`)].join('\n');
  return acceptRuleCalls(listing).map((args) => args.join(' '));
}

test.each([
  ['an empty chain', [], [`-I DOCKER-USER 1 ${ours}`]],
  ['before the final RETURN', [theirs, end], [`-I DOCKER-USER 2 ${ours}`]],
  ['already last', [theirs, ours, end], []],
  ['before a newer rule', [ours, theirs], [`-I DOCKER-USER 3 ${ours}`, `-D DOCKER-USER ${ours}`]],
  ['behind a RETURN', [end, ours], [`-D DOCKER-USER ${ours}`, `-I DOCKER-USER 1 ${ours}`]],
])('%s', (_, rules, expected) => {
  expect(calls(rules)).toEqual(expected);
});

test('the jump from FORWARD is restored, but a missing chain is left to the engine', () => {
  expect(calls([ours], ['-N DOCKER-USER'])).toEqual(['-I FORWARD -j DOCKER-USER']);
  expect(calls([], [])).toEqual([]);
});
