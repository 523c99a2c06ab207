// Runs the real iptables and nft on firewalls as people write them, each in a network namespace of its own.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';

import { PlainFirewall } from '../../../../worker/network/firewall/plain-firewall.ts';
import { ProcessCommands } from '../../../../worker/network/kernel/process-commands.ts';

const { signal } = new AbortController();
const openings = {
  dataPathPort: 4789,
  ports: [80, 443].map((port) => ({ port, protocol: 'tcp', address: '' })),
};
const usual = [
  '-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT',
  '-A INPUT -m conntrack --ctstate INVALID -j DROP',
  '-A INPUT -p icmp -j ACCEPT',
  '-A INPUT -i lo -j ACCEPT',
  '-A INPUT -p tcp -m state --state NEW --dport 22 -j ACCEPT',
];
const reject = '-A INPUT -j REJECT --reject-with icmp-host-prohibited';
const http = '-A INPUT -p tcp --dport 80 -j ACCEPT';
const iptables = (...rules) => [...usual, ...rules].map((rule) => `iptables ${rule}`).join('\n');
const nft = (policy, rules = '') => `nft 'table inet filter { chain input {
  type filter hook input priority 0; policy ${policy};
  ct state vmap { established : accept, invalid : drop }; iif lo accept; meta l4proto icmp accept; tcp dport 22 accept
  ${rules}
}; }'`;

async function hostWith(script: string) {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; read _']);
  onTestFinished(() => void holder.kill());
  await once(holder.stdout, 'data');
  const inside = ['-t', String(holder.pid), '--net'];
  const sh = (text) =>
    execFileSync('nsenter', [...inside, 'sh', '-ec', text], { encoding: 'utf8', stdio: 'pipe' });
  sh(script);
  const commands = new ProcessCommands(process.env['PATH'], ['nsenter', ...inside]);
  const rules = () => sh('iptables -S; nft list table inet filter || true');
  return { sh, rules, firewall: () => new PlainFirewall(commands) };
}

test.for([
  ["Oracle's rules", iptables(reject), '80/tcp, 443/tcp'],
  ['a port after the REJECT', iptables(reject, http), '80/tcp, 443/tcp'],
  ['a policy', iptables('-P INPUT DROP', http), '443/tcp'],
  [
    'a port that is closed on purpose',
    iptables('-A INPUT -p tcp -m multiport --dports 80,443 -j DROP', reject),
    '',
  ],
  ['a load balancer', iptables('-A INPUT -s 192.0.2.0/24 -j ACCEPT', reject), ''],
  ['a load balancer, by nftables', nft('drop', 'ip saddr 192.0.2.0/24 accept'), ''],
  ['a trusted device', iptables('-A INPUT -i eth1 -j ACCEPT', reject), ''],
  [
    'a chain that logs',
    iptables(
      http,
      '-N END',
      '-A END -j LOG',
      '-A END -j DROP',
      '-A INPUT -m comment --comment "the -j rest" -j END',
    ),
    '443/tcp',
  ],
  [
    'a REJECT before ufw',
    iptables(
      http,
      reject,
      '-N ufw-before-input',
      '-A ufw-before-input',
      '-A INPUT -j ufw-before-input',
    ),
    '443/tcp',
  ],
  ['an nftables policy', nft('drop'), '80/tcp, 443/tcp'],
  [
    'an nftables reject',
    nft('accept', 'tcp dport { 25, 70-90 } accept; counter log prefix "no " reject'),
    '443/tcp',
  ],
])('admits only its own devices in %s', async ([, script, closed]) => {
  const { rules, firewall } = await hostWith(script);
  const before = rules();
  const first = firewall();
  expect(await first.write(openings, signal)).toBe(true);
  expect(first.warnings.map((text) => /rule for (.*) before/.exec(text)[1]).join()).toBe(closed);
  const added = rules()
    .split('\n')
    .filter((line) => !before.includes(line) && /accept/i.test(line));
  expect(added).toEqual(
    Array.from({ length: 6 }, () => expect.stringMatching(/(-i |iifname ")sh(b-|vx|wg-)/)),
  );
  const second = firewall();
  expect(await second.write(openings, signal)).toBe(false);
  expect(second.warnings).toEqual(first.warnings);
  await firewall().write(undefined, signal);
  expect(rules()).toBe(before);
});

test.for([
  [
    'rules that accept by default',
    `${iptables('-A INPUT -s 192.0.2.9 -j DROP')}\n${nft('accept', 'tcp dport 25 drop')}`,
  ],
  [
    'ufw',
    iptables(
      '-P INPUT DROP',
      '-N ufw-before-input',
      '-A ufw-before-input',
      '-A INPUT -j ufw-before-input',
    ),
  ],
])('leaves %s alone', async ([, script]) => {
  const firewall = (await hostWith(script)).firewall();
  expect([await firewall.write(openings, signal), firewall.warnings]).toEqual([false, []]);
});

test('moves its rules before a new denial', async () => {
  const { sh, rules, firewall } = await hostWith(`${iptables(reject)}\n${nft('drop')}`);
  await firewall().write(openings, signal);
  sh('iptables -I INPUT -j DROP; nft insert rule inet filter input reject');
  await firewall().write(openings, signal);
  expect(rules().match(/INPUT -j (SHOAL|DROP)|"shb|reject$/gm)).toEqual([
    'INPUT -j SHOAL',
    'INPUT -j DROP',
    '"shb',
    '"shb',
    'reject',
  ]);
});
