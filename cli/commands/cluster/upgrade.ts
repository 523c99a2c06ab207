import { belowFloor, floorRelease } from '../../../common/pure/cluster/feature-levels.ts';
import { counted } from '../../../common/pure/text/phrases.ts';
import { renderTable } from '../../render/table.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { nodeVersions } from '../node/ls.ts';
import { installShoal } from './install.ts';
import type { ClusterPorts } from './ports.ts';
import { compareVersions, inOrder, roleOf, type RollNode } from './roll-nodes.ts';
import { quorumCauses, refuse, Roll, type RollRequest } from './roll.ts';
import { UpgradeHeartbeat } from './upgrade-heartbeat.ts';

interface Installed {
  readonly destination: string;
  /** The version that the daemon runs. */
  readonly version: string;
  /** Empty if the node needs no upgrade. */
  readonly architecture: string;
}

/** Prints the architecture if the daemon is that of the Debian package. A package would not replace any other installation. */
const architectureScript = `dpkg -S "$(readlink -f "$(command -v shoal)")" >/dev/null &&
systemctl -q is-active shoal && dpkg --print-architecture`;

const patientText =
  'Until this command ends, failovers take up to two minutes, so that a slow restart moves no task. If it is killed, run it again.\n';

/** `cluster upgrade`: installs this version on one node after the other. @throws CliError at the first node that fails */
export async function runClusterUpgrade(
  context: CommandContext,
  ports: ClusterPorts,
  request: RollRequest,
  signal: AbortSignal,
): Promise<void> {
  await Roll.run(context, ports, { ...request, verb: 'upgrade', signal }, upgradeAll);
}

async function upgradeAll(roll: Roll): Promise<void> {
  const { context, ports } = roll;
  const { version } = ports.packages;
  await using heartbeat = new UpgradeHeartbeat(roll);
  const all = await roll.nodes();
  const versions = await nodeVersions(context, roll.signal);
  refuse(floorCauses(all, versions));
  const chosen = inOrder(await roll.select(all));
  const facts = await roll.survey(chosen, roll.hosts.strangers(all, false), (node, destination) =>
    inspect(roll, node, destination),
  );
  const todo = new Map([...facts].filter(([, { architecture }]) => architecture !== ''));
  const outdated = chosen.filter(({ id }) => todo.has(id));
  if (outdated.length === 0) {
    context.out(`${counted(chosen.length, 'node')} checked: all run Shoal ${version}\n`);
    return;
  }
  refuse([...quorumCauses(all, outdated), ...orderCauses(all, chosen, versions, version)]);
  const plan = renderPlan(version, chosen, facts) + patientText;
  if (!(await roll.approve(plan, { all, todo: outdated }))) return;
  for (const { architecture } of todo.values()) await ports.packages.read(architecture);
  await heartbeat.raise();
  // An interrupted run may have left a node that is not healthy, and that still counts as ready.
  for (const node of chosen.filter(({ id }) => !todo.has(id)))
    await roll.step(
      node,
      () => roll.untilHealthy(node),
      () => adviceFor(facts.get(node.id)),
    );
  // The leader may change, so the order is decided again after each node.
  for (;;) {
    const nodes = await roll.persist(() => roll.nodes());
    const node = inOrder(nodes).find(({ id }) => todo.has(id));
    const installed = node && todo.get(node.id);
    if (node === undefined || installed === undefined) break;
    await roll.step(
      node,
      () => upgrade(roll, node, installed),
      () => adviceFor(installed),
    );
    todo.delete(node.id);
  }
  context.out(`${counted(outdated.length, 'node')} upgraded to Shoal ${version}\n`);
}

function adviceFor(installed: Installed | undefined): Promise<string> {
  return Promise.resolve(
    `No further node was upgraded. Look at "journalctl -u shoal" on ${installed?.destination}, then run the command again to continue.`,
  );
}

async function inspect(roll: Roll, { name }: RollNode, destination: string): Promise<Installed> {
  const { ssh, packages } = roll.ports;
  const fail = (reason: string): CliError => new CliError(printable(`${name}: ${reason}`));
  const version = await roll.versionAt(destination);
  const age = compareVersions(version, packages.version);
  if (age === 0) return { destination, version, architecture: '' };
  if (age > 0)
    throw fail(`it runs Shoal ${version}, and this is ${packages.version}. There is no downgrade`);
  const { code, stdout } = await ssh.run(destination, { script: architectureScript }, roll.signal);
  if (code !== 0)
    throw fail(
      `its daemon is not the systemd service of the Debian package. Upgrade it by hand, or give --skip ${name}`,
    );
  const architecture = stdout.trim();
  const missing = packages.missing(architecture);
  if (missing !== undefined) throw fail(missing);
  return { destination, version, architecture };
}

/** A node that is down or skipped counts too, because the upgraded managers would refuse it. */
function floorCauses(
  all: readonly RollNode[],
  versions: ReadonlyMap<string, string>,
): readonly string[] {
  return all
    .filter(({ id }) => compareVersions(versions.get(id) || floorRelease, floorRelease) < 0)
    .map(({ name }) => printable(belowFloor(name)));
}

/** No worker may be newer than a manager that `--node` or `--skip` leaves out. */
function orderCauses(
  all: readonly RollNode[],
  chosen: readonly RollNode[],
  versions: ReadonlyMap<string, string>,
  version: string,
): readonly string[] {
  if (chosen.every(({ manager }) => manager !== undefined)) return [];
  return all
    .filter((node) => node.manager !== undefined && !chosen.includes(node))
    .filter(({ id }) => compareVersions(versions.get(id) ?? '0', version) < 0)
    .map(({ name }) =>
      printable(`managers are upgraded before workers: upgrade or demote ${name} first`),
    );
}

function renderPlan(
  version: string,
  nodes: readonly RollNode[],
  facts: ReadonlyMap<string, Installed>,
): string {
  const rows = nodes.map((node) => {
    const { destination = '', version: own = '', architecture } = facts.get(node.id) ?? {};
    return [node.name, roleOf(node), destination, own, architecture ? 'upgrade' : 'none'];
  });
  const table = renderTable(['NODE', 'ROLE', 'SSH', 'VERSION', 'ACTION'], rows);
  return `Upgrade to Shoal ${version}, one node at a time. Containers keep running, and there is no way back.\n\n${table}\n`;
}

async function upgrade(roll: Roll, node: RollNode, installed: Installed): Promise<void> {
  const { ports, signal } = roll;
  await roll.untilSpare(node);
  const baseline = await roll.baseline();
  // A standby that was behind before must not hold up the release that may repair it.
  const pairs = await roll.pairsOn(node, ['in-sync']);
  await roll.checkLock();
  roll.say(node, `installing Shoal ${ports.packages.version}`);
  await installShoal(ports, installed, signal);
  await roll.until(async () => {
    const version = await roll.versionAt(installed.destination);
    return version === ports.packages.version ? undefined : `its daemon still runs ${version}`;
  });
  await roll.untilHealthy(node);
  await roll.untilServices(baseline);
  await roll.untilInSync(pairs);
  roll.say(node, 'healthy');
}
