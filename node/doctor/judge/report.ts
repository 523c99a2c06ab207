import type {
  DoctorCheck,
  DoctorReport,
  DoctorStatus,
  DoctorFinding,
} from '../../../proto/http/doctor-report.ts';
import { judgeCertificates, judgeClocks, judgeNodeStates } from './cluster-checks.ts';
import {
  judgeConntrack,
  judgeDisks,
  judgeEngines,
  judgeKernels,
  judgeProxies,
  judgeRules,
  judgeSubnets,
} from './host-checks.ts';
import { describeImageStores, judgeImageStores } from './image-stores.ts';
import { judgeMemory } from './memory-checks.ts';
import type { Observation } from './observation.ts';
import { judgeDataPorts, judgeManagerPorts, judgeMtu } from './path-checks.ts';
import { describeKernels, judgeDrbd } from './standby-checks.ts';
import { judgeDns, judgeOverlay } from './traffic-checks.ts';

type Check = readonly [
  name: string,
  description: string | ((seen: Observation) => string),
  (seen: Observation) => DoctorFinding[],
];

const checks: readonly Check[] = [
  ['nodes', 'every node is ready and answers', judgeNodeStates],
  ['manager-ports', "the managers' TCP ports are reachable", judgeManagerPorts],
  ['data-ports', 'UDP for overlay networks passes between all nodes', judgeDataPorts],
  ['mtu', 'full-size packets pass between all nodes unfragmented', judgeMtu],
  ['overlay', "containers' packets reach task addresses on other nodes", judgeOverlay],
  ['dns', "containers' queries pass the firewall, and running tasks resolve a name", judgeDns],
  ['clock', 'the clocks agree', judgeClocks],
  ['kernel', describeKernels, (seen) => [...judgeKernels(seen), ...judgeDrbd(seen)]],
  ['conntrack', 'the connection tracking table has room', judgeConntrack],
  ['subnets', 'no overlay subnet overlaps a host network', judgeSubnets],
  ['rules', 'routes and firewall rules are as they should be', judgeRules],
  ['proxy', 'the proxy runs where needed, and no published port is taken', judgeProxies],
  ['engine', 'the Docker Engine answers and is recent enough', judgeEngines],
  ['images', describeImageStores, judgeImageStores],
  ['disk', 'there is free disk space', judgeDisks],
  [
    'memory',
    "the daemon's and the engine's memory is protected, where systemd can do that",
    judgeMemory,
  ],
  ['certificates', 'node certificates are valid and renewed in time', judgeCertificates],
];

/** Finding statuses, from best to worst. */
const statuses: readonly DoctorStatus[] = ['ok', 'skipped', 'warn', 'fail'];

/**
 * Builds the doctor's report. Identical findings of several nodes are merged, and the worst come
 * first.
 */
export function reportOf(seen: Observation): DoctorReport {
  const judged = checks.map(([Name, text, judge]): DoctorCheck => {
    const Description = typeof text === 'string' ? text : text(seen);
    const findings = grouped(judge(seen));
    return { Name, Description, Status: worstOf(findings), Findings: findings };
  });
  return {
    Status: worstOf(judged),
    Scope: seen.scope.kind === 'cluster' ? 'cluster' : 'node',
    Nodes: seen.nodes.map(({ id, name }) => ({ ID: id, Name: name })),
    Checks: judged,
  };
}

function grouped(findings: readonly DoctorFinding[]): DoctorFinding[] {
  const groups = Map.groupBy(findings, ({ Status, Message, Fix }) =>
    JSON.stringify([Status, Message, Fix]),
  );
  return [...groups.values()]
    .flatMap((group) =>
      group.slice(0, 1).map((first) => ({
        ...first,
        Nodes: [...new Set(group.flatMap(({ Nodes }) => Nodes))],
        From: [...new Set(group.flatMap(({ From }) => From))],
      })),
    )
    .toSorted((left, right) => statuses.indexOf(right.Status) - statuses.indexOf(left.Status));
}

function worstOf(items: readonly { readonly Status: DoctorStatus }[]): DoctorStatus {
  return statuses.findLast((status) => items.some(({ Status }) => Status === status)) ?? 'ok';
}
