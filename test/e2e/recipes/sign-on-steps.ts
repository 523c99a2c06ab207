// Follows the recipe for single sign-on with the real oauth2-proxy. The provider of the site steps stands in for a real one.
import { expect, onTestFinished, test } from 'vitest';

import { Chromium } from '../../lib/peers/browser.ts';
import { readText } from '../../tidy/repository.ts';
import { oauth2ProxyService, siteService } from '../https/host-service.ts';
import type { Cluster } from '../smoke/cluster.ts';
import { until } from '../smoke/mesh-service.ts';
import { Reader } from './reader.ts';

/** The stand-in has no discovery document. */
const providerFlags = `--skip-oidc-discovery --login-url=https://id.test/authorize
  --redeem-url=http://provider:8000/token --oidc-jwks-url=http://provider:8000/keys`;

export function signOnSteps(cluster: Cluster): void {
  test('a site lets in the accounts of a domain, and then only those of a group', async () => {
    const { image, outside } = cluster.bed;
    const { address } = cluster.bed.host(1);
    const reader = new Reader(cluster, 'intranet');
    onTestFinished(async () => {
      await reader.run('shoal stack rm intranet');
    });
    const page = readText('docs/recipes/single-sign-on.md')
      .replaceAll('=example.com', '=wiki.test')
      .replaceAll('.example.com', '.test')
      .replaceAll('tls: auto', 'tls: internal');
    const route = { host: 'id.test', port: 8000, tls: 'internal' };
    const intranet = {
      web: siteService(image, 'app'),
      login: oauth2ProxyService(image, providerFlags),
      provider: { ...siteService(image, 'provider'), 'x-shoal': { route } },
    };
    await reader.follow(page, {
      services: { intranet },
      async act(action) {
        const [, name, outcome] = /^(\w+) (gets in|is refused)/.exec(action);
        const curl = `curl -fskL -m 10 --noproxy '*' --connect-to ::${address}: https://wiki.test/`;
        await until('the provider asks', async () =>
          /Sign in/.test((await reader.run(curl)).stdout),
        );
        const flags = [`--host-resolver-rules=MAP *.test ${address}`, '--no-proxy-server'];
        await using browser = await Chromium.start(outside, flags);
        const tab = await browser.open('https://wiki.test/');
        await tab.getByRole('link', { name: `Sign in as ${name}` }).click();
        expect(await tab.getByRole('heading', { level: 1 }).innerText()).toBe(
          outcome === 'gets in' ? `Hello ${name.toLowerCase()}@wiki.test` : 'Forbidden',
        );
      },
    });
  });
}
