import { spawn } from 'node:child_process';
import { once } from 'node:events';

import { outputOf } from '../../e2e/lib/clients.ts';
import { eventually } from '../../e2e/lib/shoal-node.ts';
import { loadPostgresImage, postgresData } from '../../integration/lib/postgres-image.ts';
import type { Host } from '../../integration/testbed/host.ts';

export const image = 'postgres:bench';
/** The size of the tables for each unit of pgbench's scale. */
const megabytesPerScale = 15.7;

export async function sh(host: Host, script: string, ...args: readonly string[]): Promise<string> {
  return (await host.engine.exec('sh', ['-ec', script, ...args], 200_000)).stdout.trim();
}

const login = (host: Host): string => `-h ${host.address} -U postgres postgres`;

/** Runs a query once the server accepts it. */
function query(host: Host, sql: string): Promise<string> {
  const script = `PGCONNECT_TIMEOUT=2 psql ${login(host)} -Atc "$0"`;
  return eventually(
    `PostgreSQL on ${host.name} responds`,
    () => sh(host, script, sql).catch(() => undefined),
    120_000,
  );
}

/** Starts the service `db` on the volume `data`, and fills pgbench's tables. Returns the volume's directory. */
export async function startDatabase(
  host: Host,
  fileSystem: 'xfs' | 'ext4',
  megabytes: number,
  deploy?: () => Promise<unknown>,
): Promise<string> {
  await loadPostgresImage(host.engine.socketPath, image);
  outputOf(await host.dockerOfEngine('volume', 'create', 'data'));
  const directory = outputOf(
    await host.dockerOfEngine('volume', 'inspect', '-f{{.Mountpoint}}', 'data'),
  );
  const mount = `truncate -s ${4000 + 8 * megabytes}M "$0"; mkfs.${fileSystem} -q "$0"
    mount -o loop "$0" "$(dirname "$1")"; mkdir "$1"
    losetup --direct-io=on "$(findmnt -no SOURCE -T "$1")"`;
  if ((await sh(host, 'findmnt -no FSTYPE -T "$0"', directory)) !== fileSystem)
    await sh(host, mount, `${host.node.directory}/disk.img`, directory);
  const flags = `--detach --no-resolve-image --name db --network host --mount src=data,dst=${postgresData}`;
  await (deploy?.() ?? host.mustDocker('service', 'create', ...flags.split(' '), image));
  await query(host, 'select 1');
  await sh(host, `pgbench ${login(host)} -iq -s ${Math.ceil(megabytes / megabytesPerScale)}`);
  await query(host, 'checkpoint');
  return directory;
}

/** Runs pgbench with four clients until the result is disposed of. */
export async function startLoad(host: Host, perSecond?: number): Promise<AsyncDisposable> {
  const [program = '', ...args] = [
    ...host.engine.inside,
    ...`pgbench ${login(host)} -n -c 4 -T 3600${perSecond ? ` -R ${perSecond}` : ''}`.split(' '),
  ];
  const pgbench = spawn(program, args, { stdio: 'ignore' });
  const exited = once(pgbench, 'exit');
  await eventually(
    'pgbench commits',
    async () => (await transactions(host)) > (perSecond ?? 1000) || undefined,
    60_000,
  );
  return {
    [Symbol.asyncDispose]: async () => {
      if (!pgbench.kill()) throw new Error('pgbench ended early');
      await exited;
    },
  };
}

export async function transactions(host: Host): Promise<number> {
  return Number(await query(host, 'select count(*) from pgbench_history'));
}

/** Each transaction of pgbench adds the same amount to four tables. */
export async function isBalanced(host: Host): Promise<boolean> {
  const sums = `select sum(abalance) from pgbench_accounts union select sum(tbalance) from pgbench_tellers
    union select sum(bbalance) from pgbench_branches union select sum(delta) from pgbench_history`;
  return (await query(host, `select count(*) from (${sums}) sums`)) === '1';
}
