import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { outsideAddress as address } from '../../integration/testbed/network.ts';
import { startNamed, type Named } from '../../lib/peers/named.ts';
import { Pebble } from '../../lib/peers/pebble.ts';
import { runCommand } from '../lib/clients.ts';
import type { Cluster } from '../cluster-features/cluster.ts';

const patiently = { timeout: 45_000, interval: 500 };
const zone = 'corp.test';

let cluster: Cluster;
let named: Named;
let pebble: Pebble;
const shoal = (...args: string[]) => cluster.bed.host(2).shoal(...args);
const create = () => {
  const labels = [`host=*.${zone},${zone}`, 'port=80', 'tls=auto'].map(
    (one) => `--label=shoal.http.${one}`,
  );
  return cluster.bed
    .host(1)
    .docker('service', 'create', '-d', '--name=corp', ...labels, cluster.bed.image);
};
const setProvider = async (name: string, variables: Named['variables']) => {
  const path = join(dirname(pebble.rootFile), 'dns.env');
  await writeFile(
    path,
    Object.entries(variables).map(([key, value]) => `${key}=${value}\n`),
  );
  const lookups = [`--resolvers=${address}`, '--propagation-wait=1s'];
  return await shoal(
    'route',
    'dns',
    'set',
    zone,
    '--provider',
    name,
    '--env-file',
    path,
    ...lookups,
  );
};

/** A wildcard and its apex by RFC 2136. The hosts have no address records, so the CA can reach no node. */
export function dnsSteps(shared: Cluster): void {
  cluster = shared;
  beforeAll(async () => {
    const inside = cluster.bed.outside;
    named = await startNamed({ inside, address, zone });
    const target = { address, port: 80 };
    pebble = await Pebble.start({
      inside,
      address,
      target,
      dnsServer: `${address}:53`,
      validitySeconds: 6 * 86_400,
    });
    await shoal(
      'route',
      'config',
      '--acme-directory',
      pebble.directory,
      '--acme-ca',
      pebble.serverFile,
    );
  });
  afterAll(async () => {
    await pebble?.[Symbol.asyncDispose]();
    await named?.[Symbol.asyncDispose]();
  });

  failureSteps();
  issueStep();
}

function failureSteps(): void {
  test('a wildcard without a provider, and a provider that lego cannot set up, are refused', async () => {
    expect((await create()).stderr).toContain(`shoal route dns set ${zone}`);
    expect((await setProvider('nowhere', named.variables)).stderr).toContain(
      'has no provider nowhere',
    );
    expect((await setProvider('rfc2136', { RFC2136_TTL: '1' })).stderr).toMatch(
      /missing: \w+_NAMESERVER/,
    );
  });

  test("a wrong key shows lego's error in route ls and status", async () => {
    const wrong = { ...named.variables, RFC2136_TSIG_SECRET: btoa('another secret') };
    expect(await setProvider('rfc2136', wrong)).toMatchObject({ code: 0 });
    expect(await create()).toMatchObject({ code: 0 });
    for (const command of [['route', 'ls'], ['status']]) {
      await expect
        .poll(async () => (await shoal(...command)).stdout, patiently)
        .toMatch(/lego:\s[^]*DNS\s+update\s+failed/);
    }
  });
}

function issueStep(): void {
  test('the right key gets certificates for the wildcard and its apex, and leaves no trace', async () => {
    const { bed } = cluster;
    expect(await setProvider('rfc2136', named.variables)).toMatchObject({ code: 0 });
    for (const name of [`a.${zone}`, zone]) {
      for (const node of bed.hosts) {
        const curl = ['curl', '-sSf', '-m5', '--noproxy', '*', '--cacert', pebble.rootFile];
        const target = ['--resolve', `${name}:443:${node.address}`, `https://${name}/`];
        await expect
          .poll(() => runCommand([...bed.outside, ...curl, ...target], {}), patiently)
          .toMatchObject({ code: 0 });
      }
    }
    expect(await named.lookUp('TXT', `_acme-challenge.${zone}`)).toBe('');
    expect((await shoal('status')).stdout).not.toContain(zone);
    const secret = named.variables['RFC2136_TSIG_SECRET'];
    const { stdout: list } = await shoal('route', 'dns', 'ls');
    expect(list).toMatch(/^corp.test +rfc2136 +\S+:53 +1s +RFC2136_NAMESERVER,/m);
    expect(list + (await shoal('timeline', '--json')).stdout).not.toContain(secret);
    const places = bed.hosts.flatMap(({ node }) => [node.dataRoot, node.logPath]);
    expect(
      (await runCommand(['grep', '-rlF', '-D', 'skip', '-e', secret, ...places], {})).stdout,
    ).toBe('');
    expect((await shoal('route', 'dns', 'rm', zone)).stderr).toContain(
      `*.${zone} can no longer be renewed`,
    );
    await bed.host(1).mustDocker('service', 'rm', 'corp');
  });
}
