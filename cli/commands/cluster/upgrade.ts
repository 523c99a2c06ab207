import { counted } from '../node/render/moves.ts';
import { renderTable } from '../../render/table.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { nodeVersions } from '../node/ls.ts';
import { installShoal } from './install.ts';
import type { ClusterPorts } from './ports.ts';
import { compareVersions, inOrder, roleOf, type RollNode } from './roll-nodes.ts';
import { quorumCauses, refuse, Roll, type RollRequest } from './roll.ts';
import { mayRaiseHeartbeat, UpgradeHeartbeat } from './upgrade-heartbeat.ts';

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
const impatientText =
  'A daemon that restarts slowly can get its tasks moved: see "Busy machines" in the upgrade guide.\n';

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
  refuse([...quorumCauses(all, outdated), ...(await orderCauses(roll, all, chosen))]);
  const mayRaise = await mayRaiseHeartbeat(roll, all);
  const plan = renderPlan(version, chosen, facts) + (mayRaise ? patientText : impatientText);
  if (!(await roll.approve(plan, { all, todo: outdated }))) return;
  for (const { architecture } of todo.values()) await ports.packages.read(architecture);
  if (mayRaise) await heartbeat.raise();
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

/** No worker may be newer than a manager that `--node` or `--skip` leaves out. */
async function orderCauses(
  { context, ports, signal }: Roll,
  all: readonly RollNode[],
  chosen: readonly RollNode[],
): Promise<readonly string[]> {
  const left = all.filter((node) => node.manager !== undefined && !chosen.includes(node));
  if (left.length === 0 || chosen.every(({ manager }) => manager !== undefined)) return [];
  const versions = await nodeVersions(context, signal);
  return left
    .filter(({ id }) => compareVersions(versions.get(id) ?? '0', ports.packages.version) < 0)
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
    const shown = own === '0.1.0' ? '0.2.0 or older' : own;
    return [node.name, roleOf(node), destination, shown, architecture ? 'upgrade' : 'none'];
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
