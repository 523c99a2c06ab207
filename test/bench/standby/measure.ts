import { outputOf, runCommand } from '../../e2e/lib/clients.ts';
import { patienceMs, until, type MachineCluster } from '../../e2e/standby/cluster.ts';
import { Database, type Pair } from '../../e2e/standby/database.ts';
import { linkLost, loggedAtMs } from '../../e2e/standby/drbd.ts';
import { median } from '../cost.ts';
import { ports, startBaselines } from './by-hand.ts';

interface Rates {
  /** Transactions per second, by server and round. */
  readonly tps: Readonly<Record<keyof typeof ports, number[]>>;
  readonly ofByHand: number;
  readonly ofPlain: number;
}

/** Milliseconds since the standby's DRBD noticed the loss of the home. */
interface Failover {
  readonly promotedMs: number;
  readonly startedMs: number;
  readonly committedMs: number;
}

/** Runs pgbench from outside against the three servers in turn, in short rounds, so that all meet the same noise. */
export async function measureRates(cluster: MachineCluster, rounds: number): Promise<Rates> {
  const pair = await pairOf(cluster);
  await using _baselines = await startBaselines(pair);
  const client = async (line: string, port: number): Promise<string> => {
    const server = { PGHOST: pair.home.address, PGPORT: String(port), PGUSER: 'postgres' };
    const command = [...cluster.bed.outside, ...line.split(' ')];
    return outputOf(await runCommand(command, server, patienceMs));
  };
  for (const port of Object.values(ports)) {
    await until('the server is ready', () => client('pg_isready', port));
    await client('pgbench --initialize', port);
    await client('psql -Xc checkpoint', port);
  }
  const tps: Rates['tps'] = { shoal: [], byHand: [], plain: [] };
  // Round 0 warms up.
  for (let round = 0; round <= rounds; round += 1)
    for (const [name, port] of Object.entries(ports)) {
      const output = await client('pgbench -n -b simple-update -M prepared -c 4 -T 10', port);
      if (round > 0) tps[name].push(Number(/tps = (\d+\.\d)/.exec(output)?.[1]));
    }
  const ratio = (others) => median(tps.shoal.map((rate, round) => rate / others[round]));
  return { tps, ofByHand: ratio(tps.byHand), ofPlain: ratio(tps.plain) };
}

/** Cuts the home's power, and brings it back. */
export async function measureFailover(cluster: MachineCluster): Promise<Failover> {
  using database = new Database(cluster);
  const { home, standby } = await database.untilInSync();
  const sinceMs = Date.now();
  await home.powerOff();
  await database.untilWritable([standby]);
  const timeOf = (pattern) => until(String(pattern), () => loggedAtMs(standby, pattern, sinceMs));
  const noticedMs = await timeOf(linkLost);
  const promotedMs = await timeOf(/role\( Secondary -> Primary/);
  const startedAt = await standby.must(
    'docker inspect -f {{.State.StartedAt}} $(docker ps -qf name=shop_db)',
  );
  const lagMs = -Number(await standby.must('date +%s%3N')) + Date.now();
  const first = database.acknowledged.find(({ atMs }) => atMs > promotedMs);
  await home.powerOn();
  await database.untilInSync();
  return {
    promotedMs: promotedMs - noticedMs,
    startedMs: Date.parse(startedAt) + lagMs - noticedMs,
    committedMs: Number(first?.atMs) - noticedMs,
  };
}

async function pairOf(cluster: MachineCluster): Promise<Pair> {
  using database = new Database(cluster);
  return await database.untilInSync();
}
