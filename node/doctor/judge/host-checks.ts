// The `shoal doctor` checks that concern a single host.
import { hostPackage, oldPackages, versionIn } from '../../../common/pure/host/host-programs.ts';
import { limits } from '../../../common/pure/limits.ts';
import { snapEngine } from '../../../common/pure/docker/snap-engine.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import type {
  DataPlaneFacts,
  DiskFacts,
  FirewallFacts,
  HostFacts,
} from '../../../proto/gen/diagnosis.ts';
import type { DoctorFinding } from '../../../proto/http/doctor-report.ts';
import {
  eachNode,
  fail,
  localOnly,
  onCluster,
  skip,
  warn,
  type Observation,
  type CheckResult,
} from './observation.ts';
import { lacksWireGuard } from './tunnels.ts';

const mebibyte = 1024 * 1024;
const diskWarnBytes = 1024 * mebibyte;

const conntrackWarnPercent = 80;

const withoutProgram: ReadonlyMap<string, string> = new Map([
  ['conntrack', 'stopping tasks do not wait for their connections'],
  ['nsenter', 'a reused address can be unreachable for a minute'],
]);

const enginePackage = 'docker.io';
const upgradeText = 'install a newer version, or upgrade the distribution';

const noWorker = skip("the node's worker is not running");
const noEngine = skip("the engine's part, because the engine does not answer");
const restartEngine = 'restart the Docker Engine, for example "systemctl restart docker"';

export function judgeKernels(seen: Observation): DoctorFinding[] {
  const hasEncrypted =
    seen.scope.kind === 'cluster' &&
    seen.scope.wireGuardPort !== undefined &&
    seen.scope.encryptsOnlyPairs !== true;
  return eachNode(seen, (facts, node) => {
    const { encryptionError } = node;
    const { kernelError, overlayError, missingPrograms } = facts;
    if (kernelError !== '') return [skip(kernelError)];
    const old = oldPackages(facts.versions).filter(({ name }) => name !== enginePackage);
    const missing = missingPrograms.map((name) =>
      warn(`${name} is not installed, so ${withoutProgram.get(name) ?? ''}`, installText(name)),
    );
    const cause = overlayError === '' ? undefined : old.find(({ isStrict }) => isStrict);
    const optional = [
      ...missing,
      ...old.filter((one) => one !== cause).map(({ problem }) => warn(problem, upgradeText)),
    ];
    if (overlayError !== '') {
      const message = `the node cannot run overlay networks: ${overlayError}`;
      return [fail(message, cause ? upgradeText : overlayFix(facts)), ...optional];
    }
    if (!hasEncrypted || encryptionError === '') return optional;
    const fix =
      'install wireguard-tools, and wireguard-go where the kernel has no WireGuard, by hand or with "shoal cluster up HOST"';
    if (lacksWireGuard(seen.scope, node))
      return [
        fail(`the node exchanges no container traffic: ${encryptionError}`, fix),
        ...optional,
      ];
    return [warn(`the node cannot run encrypted networks: ${encryptionError}`, fix), ...optional];
  });
}

function overlayFix({ overlayProgram: program, overlayModule: module }: HostFacts): string {
  if (program) return installText(program);
  if (module) return `install the kernel's modules, then run "modprobe ${module}"`;
  return 'run the daemon as root, on Linux 5.7 or newer with vxlan, br_netfilter and nf_tables';
}

function installText(program: string): string {
  return `install the package ${hostPackage(program)?.name ?? program}`;
}

export function judgeConntrack(seen: Observation): DoctorFinding[] {
  return eachNode(seen, ({ conntrack }) => {
    // The kernel has no table until a rule needs one.
    if (conntrack === undefined) return [];
    const { entries, entriesMax } = conntrack;
    if (entries * 100 < entriesMax * conntrackWarnPercent) return [];
    const message = `over ${conntrackWarnPercent}% of the ${entriesMax} conntrack entries are in use; a full table drops new connections`;
    const fix = `run "sysctl -w net.netfilter.nf_conntrack_max=${entriesMax * 4}", and keep the setting in /etc/sysctl.d`;
    return [warn(message, fix)];
  });
}

export function judgeSubnets(seen: Observation): DoctorFinding[] {
  if (seen.scope.kind === 'noSwarm') return [onCluster(localOnly(seen.scope))];
  return eachNode(seen, ({ dataPlane, dataPlaneError }) => {
    if (dataPlane === undefined) return [dataPlaneError === '' ? noWorker : skip(dataPlaneError)];
    return dataPlane.collisions.map(({ network, subnet, overlaps }) => {
      const what = network === '' ? 'the range of tunnel addresses' : `network ${network}`;
      const fix =
        network === ''
          ? 'move the host network, or create the swarm with another --default-addr-pool'
          : 'remove the network and create it with another --subnet';
      return fail(`${what} (${subnet}) overlaps ${overlaps}`, fix);
    });
  });
}

export function judgeRules(seen: Observation): DoctorFinding[] {
  return eachNode(seen, ({ firewall, dataPlane, dataPlaneError, engineError }) => {
    if (firewall === undefined || firewall.error !== '')
      return [skip(firewall?.error ?? 'the rules were not read')];
    const ofEngine = engineError === '' ? engineRuleVerdicts(firewall) : [noEngine];
    if (dataPlaneError !== '') return [...ofEngine, skip(dataPlaneError)];
    if (seen.scope.kind !== 'noSwarm') return [...ofEngine, ...driftVerdicts(dataPlane)];
    if (firewall.objects.length === 0) return ofEngine;
    const message = `left over from an earlier swarm: ${shortList(firewall.objects)}`;
    const fix =
      'unless another Shoal daemon runs here, remove each with "docker network rm", "ip link del" or "nft delete table"';
    return [...ofEngine, warn(message, fix)];
  });
}

function engineRuleVerdicts(firewall: FirewallFacts): CheckResult[] {
  const forwarding = firewall.ipForward
    ? []
    : [fail('IP forwarding is off', 'run "sysctl -w net.ipv4.ip_forward=1"')];
  if (firewall.hasEngineTable) return forwarding;
  if (!firewall.hasUserChain) {
    const message =
      'the engine has no iptables rules: they were flushed, or it runs with --iptables=false';
    return [...forwarding, warn(message, restartEngine)];
  }
  if (!firewall.jumpsToEngine)
    return [...forwarding, fail("the engine's iptables rules were flushed", restartEngine)];
  if (firewall.jumpsToUserChain) return forwarding;
  const fix = 'run "iptables -I FORWARD -j DOCKER-USER"';
  return [...forwarding, fail('the FORWARD chain does not jump to DOCKER-USER', fix)];
}

function driftVerdicts(dataPlane: DataPlaneFacts | undefined): CheckResult[] {
  if (dataPlane === undefined) return [noWorker];
  const { reconcileError, compareError, repairs, repairCount } = dataPlane;
  if (reconcileError !== '')
    return [
      fail(
        `overlay networks are not up to date: ${reconcileError}`,
        'remove the cause; the node retries by itself',
      ),
    ];
  if (compareError !== '') return [skip(compareError)];
  if (repairCount === 0) return [];
  const more = repairCount > repairs.length ? ` and ${repairCount - repairs.length} more` : '';
  const pending = `${repairs.map((line) => `"${line}"`).join(', ')}${more}`;
  const fix = `the node repairs this within ${limits.networkReconcileMs / 1000} s; if it recurs, find the program that changes the rules`;
  return [warn(`the kernel differs from the desired state, which needs ${pending}`, fix)];
}

export function judgeProxies(seen: Observation): DoctorFinding[] {
  if (seen.scope.kind === 'noSwarm') return [onCluster(localOnly(seen.scope))];
  return eachNode(seen, ({ proxy }) => {
    if (proxy === undefined) return [noWorker];
    const byCause = Map.groupBy(proxy.ports, ({ error }) => error);
    const unserved = [...byCause].map(([error, ports]) => {
      const names = shortList(ports.map(({ port, protocol }) => `${port}/${protocol}`));
      const stop =
        'stop the program that holds the port ("ss -lptun" names it), or publish another';
      const fix = ports[0]?.errno === 'EADDRINUSE' ? stop : '';
      return warn(`published port ${names} is not served: ${error}`, fix);
    });
    if (proxy.error === '') return unserved;
    const fix = "see proxy/log in the node's data root";
    return [fail(`the proxy is not running: ${proxy.error}`, fix), ...unserved];
  });
}

export function judgeEngines(seen: Observation): DoctorFinding[] {
  return eachNode(seen, ({ engineVersion, engineError, engineFromSnap }) => {
    const fix = 'start it, for example "systemctl start docker"';
    if (engineError !== '') return [fail(`the engine does not answer: ${engineError}`, fix)];
    const version = versionIn(engineVersion);
    if (version === '') return [skip(`the engine's version "${engineVersion}" is no number`)];
    const [old] = oldPackages(new Map([[enginePackage, version]]));
    if (old === undefined)
      return engineFromSnap ? [warn(snapEngine.problem, snapEngine.remedy)] : [];
    return [
      fail(`Docker Engine ${engineVersion} is too old`, `upgrade it to ${old.least} or newer`),
    ];
  });
}

export function judgeDisks(seen: Observation): DoctorFinding[] {
  return eachNode(seen, ({ disks, engineError }) => [
    ...disks.flatMap(diskVerdicts),
    ...(engineError === '' ? [] : [noEngine]),
  ]);
}

/**
 * Checks free disk space. Messages name the threshold, not the free space, so that findings of
 * several nodes can be grouped.
 */
function diskVerdicts({ path, freeBytes, error, dataRoot, lacksInodes }: DiskFacts): CheckResult[] {
  if (error !== '') return [skip(error)];
  const fix = dataRoot
    ? 'free space there'
    : 'free space there: "shoal node df" shows what uses it';
  const below = (bytes: number): string => `less than ${bytes / mebibyte} MiB is free at ${path}`;
  if (freeBytes < limits.diskFreeBytesAmple) return [fail(below(limits.diskFreeBytesAmple), fix)];
  if (lacksInodes) return [warn(`less than 5 % of the inodes are free at ${path}`, fix)];
  return freeBytes < diskWarnBytes ? [warn(below(diskWarnBytes), fix)] : [];
}
