// Probes and reports through real VXLAN devices and nftables tables, in bare network namespaces. The steps build on each other.
// The topology has four nodes. Node 4 never starts, so its probes stay unanswered like those of an old release.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { peerPort } from '../../../../common/pure/net/data-plane.ts';
import { routedBridgeName } from '../../../../worker/dataplane/kernel/node-plan.ts';
import { overlay } from '../../../lib/worker/network-fixture.ts';
import { Namespaces } from '../../lib/namespaces.ts';
import { Network } from '../../testbed/network.ts';
import { serve } from './plane-host.ts';

const soon = { timeout: 15_000, interval: 10 };
/**
 * How long each step watches the nodes, in milliseconds: twice the time needed to detect a silent
 * peer.
 */
const observeMs = 2400;
const all = ['t11', 't12', 't13', 't14'];

const setUp = `
ip link add ${routedBridgeName(overlay('front', 50).id)} type bridge
sysctl -qw net.ipv4.conf.all.rp_filter=1
iptables -N DOCKER-USER`;

/** A host firewall that has the documented VXLAN rule, and none for probes or reports. */
const firewall = `
iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
iptables -A INPUT -p udp --dport 4790 --sport 1024: -m conntrack --ctstate NEW -j ACCEPT
iptables -A INPUT -i lo -j ACCEPT
iptables -P INPUT DROP`;

class Host {
  view = {};

  constructor(number, namespaces) {
    this.number = number;
    this.namespaces = namespaces;
  }

  start() {
    const [program, ...prefix] = this.namespaces.inside;
    const main = join(import.meta.dirname, 'probing-node/main.ts');
    const args = [...prefix, process.execPath, main, `node${this.number}`, '4'];
    this.daemon = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    createInterface(this.daemon.stdout).on('line', (line) => (this.view = JSON.parse(line)));
  }

  async kill() {
    if (this.daemon.kill('SIGKILL')) await once(this.daemon, 'exit');
  }

  async sh(script) {
    return (await this.namespaces.exec('sh', ['-ec', script])).stdout;
  }
}

let network;
const hosts = [];
let one, two, three;

describe('peer probes', { timeout: 60_000 }, () => {
  beforeAll(async () => {
    network = await Network.open();
    for (const number of [1, 2, 3]) {
      const host = new Host(number, await Namespaces.hold(`host${number}`, { setUp }));
      hosts.push(host);
      await network.plug(number, host.namespaces);
      await host.sh(firewall);
      host.start();
    }
    [one, two, three] = hosts;
  }, 60_000);

  afterAll(async () => {
    for (const host of hosts) {
      await host.kill();
      await host.namespaces.end();
    }
    await network?.end();
  });

  test('are answered through a host firewall, and judge no peer that never answers', async () => {
    for (const host of hosts) {
      const peers = ['answering', 'answering', 'neverAnswered'];
      await expect.poll(() => host.view, soon).toEqual({ rotation: all, peers, logged: 0 });
    }
  });

  test('leave no conntrack entry for each probe, answered or not', async () => {
    await sleep(2 * observeMs);
    const flows = async () => (await one.sh('conntrack -L')).trim().split('\n');
    const before = await flows();
    await sleep(2 * observeMs);
    const after = await flows();
    expect(after.length).toBeLessThanOrEqual(Math.min(before.length + 1, 25));
  });

  test('do not count a refusal by the own host as an answer', async () => {
    const reject = 'iptables -A OUTPUT -d 10.200.0.4 -p tcp -j REJECT';
    for (const rule of [reject, `${reject} --reject-with tcp-reset`]) {
      await one.sh(rule);
      await sleep(observeMs / 2);
      await one.sh('iptables -F OUTPUT');
    }
    expect(one.view.peers[2]).toBe('neverAnswered');
  });

  test('take out the tasks of an unplugged host, until it returns', async () => {
    await network.setPlugged(3, false);
    await expect
      .poll(() => [one, two].map(({ view }) => view.rotation.join(' ')), { ...soon, timeout: 2000 })
      .toEqual(['t11 t12 t14', 't11 t12 t14']);
    await network.setPlugged(3, true);
    for (const host of hosts) await expect.poll(() => host.view.rotation, soon).toEqual(all);
  });

  test('take no task out when a daemon is killed or the prober stalls', async () => {
    const { logged } = one.view;
    await three.kill();
    for (let stall = 0; stall < 4; stall += 1) {
      one.daemon.kill('SIGSTOP');
      await sleep(observeMs / 2);
      one.daemon.kill('SIGCONT');
      await sleep(20);
    }
    await sleep(observeMs);
    expect(one.view).toMatchObject({ rotation: all, logged });
  });

  test('take no task out after `nft flush ruleset`, with or without a DNS server', async () => {
    const { logged } = one.view;
    await three.sh('nft flush ruleset');
    await sleep(observeMs);
    using _dns = await serve(three.namespaces.inside, 'dns', ['10.200.0.3', peerPort]);
    await sleep(observeMs);
    expect(one.view).toMatchObject({ rotation: all, logged });
  });

  test('tell the peers of a dead task, beside the DNS server on the same port', async () => {
    using _dns = await serve(one.namespaces.inside, 'dns', ['10.200.0.1', peerPort]);
    two.daemon.stdin.write('t12\n');
    await expect.poll(() => one.view.rotation, soon).toEqual(['t11', 't13', 't14']);
    three.start();
    await expect.poll(() => three.view.rotation, soon).toEqual(['t11', 't13', 't14']);
  });
});
