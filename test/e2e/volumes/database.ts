import { afterAll, beforeAll, expect } from 'vitest';

import { loadPostgresImage, postgresData } from '../../integration/lib/postgres-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import { eventually } from '../lib/shoal-node.ts';
import { Client, type Insert } from './client.ts';
import { ServerRuns, type ServerRun } from './server-runs.ts';
import { restartUnder, waitNotice } from '../../integration/cli/lib/restart-under.ts';

const port = 5432;
const patienceMs = 90_000;

/** The service `db`, which keeps PostgreSQL in the volume `pgdata`, on three managers, and a client that writes to it all the time. */
export class Database {
  bed!: Testbed;
  swarm!: Swarm;
  client!: Client;
  runs!: ServerRuns;

  /** Registers hooks that start everything before the file's tests and remove it after them. The fields are unset until then. */
  constructor() {
    const started = new AsyncDisposableStack();
    beforeAll(async () => {
      this.bed = started.use(await Testbed.start({ hosts: 3 }));
      this.swarm = await Swarm.form(shoalSwarm, this.bed.hosts);
      this.runs = new ServerRuns(this.bed.hosts, 'db');
      await this.#createService();
      this.client = started.use(new Client(this.bed, port));
      await this.untilWritable();
    }, 240_000);
    afterAll(() => started.disposeAsync(), 120_000);
  }

  /** Waits until the engines run a server other than `replaced`, and returns the newest. */
  async server(replaced?: ServerRun): Promise<ServerRun> {
    const look = async (): Promise<ServerRun | undefined> => {
      await this.runs.refresh();
      return this.runs.all.findLast((run) => run.toMs === Infinity && run !== replaced);
    };
    return await eventually('a server runs', look, patienceMs);
  }

  /** The hosts other than `host`. */
  others(host: Host): readonly [Host, Host] {
    return this.bed.hosts.filter((other) => other !== host) as [Host, Host];
  }

  /** Runs a `shoal` command whose arguments contain no spaces. @throws unless it exits with 0 */
  async shoal(host: Host, line: string): Promise<string> {
    return outputOf(await host.shoal(...line.split(' ')));
  }

  /** Like `shoal`, but kills the host's daemon once the output matches `waits`, and starts it again. */
  async shoalOverRestart(host: Host, line: string, waits: RegExp): Promise<void> {
    const outcome = await restartUnder({
      host: `unix://${host.node.socketPath}`,
      line,
      waits,
      stop: () => host.kill(),
      start: () => host.startDaemon(),
    });
    expect(outcome).toMatchObject({ code: 0, err: expect.stringContaining(waitNotice) });
  }

  /** Waits until the server has acknowledged new inserts through each of `hosts`. */
  async untilWritable(hosts: readonly Host[] = this.bed.hosts): Promise<void> {
    const known = this.client.inserts.length;
    const count = (host: Host): number =>
      this.client.inserts.slice(known).filter(({ address }) => address === host.address).length;
    const look = async (): Promise<true | undefined> =>
      hosts.every((host) => count(host) >= 5) || undefined;
    await eventually('inserts succeed through every host', look, patienceMs);
  }

  /** Expects the database to have every one of `inserts`, and that no two servers have ever run at once. */
  async expectIntact(
    hosts: readonly Host[] = this.bed.hosts,
    inserts?: readonly Insert[],
  ): Promise<void> {
    await this.untilWritable(hosts);
    const acknowledged = (inserts ?? this.client.inserts).map(({ id }) => id);
    const stored = await this.#storedIds(hosts[0]?.address ?? '');
    const missing = acknowledged.filter((id) => !stored.has(id));
    await this.runs.refresh();
    expect({ missingRows: missing.length, overlaps: this.runs.overlaps }).toEqual({
      missingRows: 0,
      overlaps: [],
    });
  }

  /** Expects `shoal status` on another host to report that the volume's home is unavailable. */
  async expectWaitsFor(home: Host): Promise<void> {
    const [manager] = this.others(home);
    await expect
      .poll(async () => (await manager.shoal('status')).stdout.split('Risks:')[0], {
        timeout: patienceMs,
        interval: 500,
      })
      .toMatch(new RegExp(`pgdata.*${home.name}|${home.name}.*pgdata`));
  }

  async #storedIds(address: string): Promise<ReadonlySet<number>> {
    const server = `host=${address} port=${String(port)} user=postgres`;
    const query = [...this.bed.outside, 'psql', '-XAt', '-c', 'select id from inserted', server];
    return await eventually('psql reads the table', async () => {
      const { code, stdout } = await runCommand(query, {});
      return code === 0 ? new Set(stdout.split('\n').map(Number)) : undefined;
    });
  }

  async #createService(): Promise<void> {
    const first = this.bed.host(1);
    const image = this.bed.image.replace('/web:', '/postgres:');
    await loadPostgresImage(first.engine.socketPath, image);
    outputOf(await first.dockerOfEngine('push', image));
    // The official image sets this signal, on which PostgreSQL shuts down without waiting for its clients.
    const flags = `--name db --stop-signal INT -p ${String(port)}:5432 --mount src=pgdata,dst=${postgresData} --restart-delay 1s --update-monitor 1s`;
    await first.mustDocker('service', 'create', '--detach', ...flags.split(' '), image);
  }
}
