// Follows the recipe for single sign-on with the real oauth2-proxy. The provider of the site steps stands in for a real one.
import { expect, onTestFinished, test } from 'vitest';

import { Chromium } from '../../lib/peers/browser.ts';
import { readText } from '../../tidy/repository.ts';
import { oauth2ProxyService, siteService } from '../https/host-service.ts';
import type { Cluster } from '../cluster-features/cluster.ts';
import { until } from '../cluster-features/mesh-service.ts';
import { Reader } from './reader.ts';

/** The stand-in has no discovery document. */
const providerFlags = `--skip-oidc-discovery --login-url=https://id.test/authorize
  --redeem-url=http://provider:8000/token --oidc-jwks-url=http://provider:8000/keys`;

const forged = ['Remote-User', 'X_WEBAUTH_USER', 'X-Auth-Request-User', 'X-Auth-Request-Email']
  .map((name) => `-H '${name}: forged'`)
  .join(' ');

export function signOnSteps(cluster: Cluster): void {
  test('a site lets in a domain, a group, the readers of some pages, and then all but to one path', async () => {
    const { image } = cluster.bed;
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
      act: (action) => new Visits(cluster, reader).act(action),
    });
  });
}

class Visits {
  readonly #cluster: Cluster;
  readonly #reader: Reader;

  constructor(cluster: Cluster, reader: Reader) {
    this.#cluster = cluster;
    this.#reader = reader;
  }

  async act(action: string): Promise<void> {
    if (action === 'a stranger only reads /pages') await this.#readPages();
    else if (action === 'only /admin asks for the login') await this.#visitOnePath();
    else await this.#signIn(action);
  }

  async #curl(path: string, flags = ''): Promise<string> {
    const { address } = this.#cluster.bed.host(1);
    const curl = `curl -isk -m 10 --noproxy '*' --connect-to ::${address}: ${flags}`;
    return (await this.#reader.run(`${curl} https://wiki.test${path}`)).stdout;
  }

  /** A second tab begins its own login before the first one finishes. */
  async #signIn(action: string, path = '/'): Promise<void> {
    const { bed } = this.#cluster;
    const [, name, outcome] = /^(\w+) (gets in|is refused)/.exec(action);
    await until('the provider asks', async () => /Sign in as/.test(await this.#curl(path, '-L')));
    const flags = [`--host-resolver-rules=MAP *.test ${bed.host(1).address}`, '--no-proxy-server'];
    await using browser = await Chromium.start(bed.outside, flags);
    const tab = await browser.open(`https://wiki.test${path}`);
    const second = tab.waitForEvent('popup');
    await tab.evaluate(`void open('https://wiki.test${path}?second')`);
    await (await second).getByRole('link', { name: `Sign in as ${name}` }).waitFor();
    await tab.getByRole('link', { name: `Sign in as ${name}` }).click();
    expect(await tab.getByRole('heading', { level: 1 }).innerText()).toBe(
      outcome === 'gets in' ? `Hello ${name.toLowerCase()}@wiki.test` : 'Forbidden',
    );
    if (outcome !== 'gets in') return;
    const posted = await tab.evaluate(
      `fetch('${path}', { method: 'POST', body: 'a' }).then((one) => one.text())`,
    );
    expect(posted).toContain(`Hello ${name.toLowerCase()}@wiki.test`);
  }

  async #readPages(): Promise<void> {
    const page = await this.#curl('/pages/headers', forged);
    expect(page).toMatch(/^HTTP\/2 200.*cache-control: private, max-age=60/s);
    expect(page).not.toContain('forged');
    for (const flags of ['-d text=a', '-X DELETE', '-X OPTIONS'])
      expect(await this.#curl('/pages/1', flags)).toMatch(/^HTTP\/2 302/);
  }

  async #visitOnePath(): Promise<void> {
    const page = await this.#curl('/pages/headers', forged);
    expect(page).toMatch(/^HTTP\/2 200.*cache-control: public/s);
    expect(page).not.toContain('forged');
    expect(await this.#curl('/')).toMatch(/^HTTP\/2 200.*x-frame-options: DENY/s);
    expect(await this.#curl('/admin')).toMatch(/^HTTP\/2 302.*x-frame-options: DENY/s);
    await this.#signIn('Ann gets in', '/admin');
  }
}
