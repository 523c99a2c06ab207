// Shows where Shoal's iptables rules are inserted, for the chains that engines and operators create.
import { expect, test } from 'vitest';
import { acceptRuleCalls } from '../../../../../worker/dataplane/kernel/accept-rule.ts';
import { trustRuleCalls } from '../../../../../worker/dataplane/kernel/trust-rule.ts';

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

const trust = '-i shvx+ -j ACCEPT';
const engines = '-d 10.219.32.3/32 ! -i shb-3m1t0c4aqk2 -j DROP';

test.each([
  ['after the rules of an operator', [theirs], [`-I PREROUTING 2 ${trust}`]],
  ['before the drop rules of the engine', [theirs, engines, engines], [`-I PREROUTING 2 ${trust}`]],
  ['in place', [trust, theirs, engines], []],
  ['behind a drop rule', [engines, trust], [`-D PREROUTING ${trust}`, `-I PREROUTING 1 ${trust}`]],
])('the rule in the table raw: %s', (_, rules, expected) => {
  const listing = ['-P PREROUTING ACCEPT', ...rules.map((rule) => `-A PREROUTING ${rule}`)];
  const commands = trustRuleCalls(listing.join('\n')).map((args) => args.join(' '));
  expect(commands).toEqual(expected.map((command) => `-t raw ${command}`));
});
