// The guide's project, as its application sees it.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { expect, vi } from 'vitest';

import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { stepsOf, type PageStep } from '../../lib/page-steps.ts';
import { readText } from '../../tidy/repository.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

export class Shop {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get guide(): readonly PageStep[] {
    const page = readText('docs/guides/postgres-upgrade.md');
    return stepsOf(page.replaceAll(' image: ', ` image: ${this.#cluster.registry}/`));
  }

  async create(): Promise<void> {
    const { registry } = this.#cluster;
    await mkdir(this.#cluster.path('shop'));
    await this.write(`name: shop
services:
  web:
    image: ${registry}/acme/shop:1
    restart: always
  db:
    image: ${registry}/postgres:15
    volumes: [data:/var/lib/postgresql/data]
    restart: always
    stop_signal: SIGINT
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: hush }
volumes:
  data:
`);
    await this.run('shoal deploy --yes');
  }

  read(): Promise<string> {
    return readFile(this.#cluster.path('shop/compose.yaml'), 'utf8');
  }

  write(text: string): Promise<void> {
    return writeFile(this.#cluster.path('shop/compose.yaml'), text);
  }

  async edit(from: string, to: string): Promise<void> {
    const parts = (await this.read()).split(from);
    expect(parts, `the file has these lines once:\n${from}`).toHaveLength(2);
    await this.write(parts.join(to));
  }

  /** Logs the whole output, from which to update the guide, and returns it. */
  async run(line: string, code = 0): Promise<string> {
    const result = await this.#cluster.run(`exec 2>&1; ${line}`, 'shop');
    console.log(`$ ${line}\n${result.stdout}`);
    expect(result.code, `exit code of ${line}`).toBe(code);
    return result.stdout;
  }

  /** Waits until the server answers the application's container, which sends a password. */
  async sql(statement: string, flags = ''): Promise<string> {
    const psql = (text: string) =>
      this.#cluster.exec('shop_web', `psql -XAtq ${flags} -c ${shellQuote(text)}`);
    await vi.waitFor(() => psql('select'), patience);
    return await psql(statement);
  }

  /** Expects that version, with every order that the application's container has seen acknowledged. */
  async expectOrdersOn(major: number): Promise<void> {
    expect(await this.sql('show server_version')).toMatch(new RegExp(`^${major}\\.`));
    const { host, id } = await this.#cluster.container('shop_web');
    const acknowledged = (await host.dockerOfEngine('logs', id)).stdout.split('\n');
    const stored = new Set((await this.sql('select id from orders')).split('\n'));
    expect(acknowledged.filter((one) => one !== '' && !stored.has(one))).toEqual([]);
    expect(stored.size).toBeGreaterThan(1000);
  }
}
