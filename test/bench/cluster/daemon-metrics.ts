import type { Host } from '../../integration/testbed/host.ts';

/**
 * The metrics of a host's daemon, keyed like `shoal_store_rows{table="tasks"}`, without the series
 * of services.
 */
export async function metricsOf(host: Host): Promise<ReadonlyMap<string, number>> {
  const sockets = await host.engine.exec('ss', ['-Hltnp']);
  const own = sockets.stdout
    .split('\n')
    .filter((line) => line.includes(`pid=${String(host.node.pid)},`));
  const port = /127\.0\.0\.1:(\d+)/.exec(own.join('\n'))?.[1];
  if (port === undefined) throw new Error(`${host.name} serves no metrics`);
  const url = `http://127.0.0.1:${port}/metrics`;
  const scrape = `curl -sS -m 60 ${url} | grep -v ^shoal_service_`;
  const { stdout } = await host.engine.exec('sh', ['-c', scrape]);
  const samples = stdout.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    samples.map((sample) => {
      const at = sample.lastIndexOf(' ');
      return [sample.slice(0, at), Number(sample.slice(at + 1))];
    }),
  );
}

/** Returns the number of tasks in the store of the host's daemon. */
export async function tasksIn(host: Host): Promise<number> {
  return (await metricsOf(host)).get('shoal_store_rows{table="tasks"}') ?? 0;
}
