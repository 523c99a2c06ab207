// The checks of membership: node states, clocks and certificates.
import { certificateBackdateMs } from '../../../common/pure/cluster/certificate-policy.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { DoctorFinding } from '../../../proto/http/doctor-report.ts';
import {
  eachNode,
  fail,
  localOnly,
  noAnswer,
  on,
  onCluster,
  skip,
  warn,
  type Inspection,
  type NodeObservation,
  type Observation,
  type CheckResult,
} from './observation.ts';

const skewWarnMs = 2000;
/**
 * The clock skew that fails the check: a node that is further behind sees new certificates as not
 * yet valid.
 */
const skewFailMs = certificateBackdateMs;
/** The share of a certificate's lifetime after which its renewal is overdue: nodes renew by 80%. */
const overdueShare = 0.85;

const lookThere = 'run "shoal doctor" on that node';

export function judgeNodeStates({ scope, nodes }: Observation): DoctorFinding[] {
  const own = nodes.flatMap((node) => nodeVerdicts(node).map((one) => on(node.name, one)));
  if (scope.kind === 'cluster') return own;
  if (scope.kind !== 'noQuorum') return [...own, onCluster(localOnly(scope))];
  const fix =
    'run "shoal status", which says whether the managers are slow or missing, and what to do';
  return [onCluster(fail(`the managers have no quorum: ${scope.error}`, fix)), ...own];
}

function nodeVerdicts(node: NodeObservation): CheckResult[] {
  const { value, error } = node.inspection;
  if (value?.facts.locked === true)
    return [fail('the node is locked', 'run "docker swarm unlock" on it')];
  if (value !== undefined && value.facts.roleError !== '')
    return [fail(value.facts.roleError, "see the daemon's log on that node")];
  if (!node.isReady) {
    const fix = `start its daemon and ${lookThere}, or remove it with "shoal cluster rm"`;
    return [
      node.isDrained ? warn('the node is drained and down', fix) : fail('the node is down', fix),
    ];
  }
  if (node.isUnreachableManager)
    return [fail('the manager does not answer the other managers', lookThere)];
  if (error === undefined) return [];
  return [warn(`the node did not answer: ${error}`, lookThere)];
}

/** Compares each clock with the median of all, so that the node that runs the doctor can be the wrong one. */
export function judgeClocks({ scope, nodes }: Observation): DoctorFinding[] {
  if (scope.kind !== 'cluster') return [onCluster(localOnly(scope))];
  const offsets = nodes.map(({ inspection }) => inspection.value && offsetOf(inspection.value));
  const sorted = offsets.flatMap((one) => one?.offsetMs ?? []).toSorted((a, b) => a - b);
  // With an even number of clocks, the median is the middle clock that is nearer to this node's.
  const [low = 0, high = 0] = [Math.floor, Math.ceil].map(
    (f) => sorted[f((sorted.length - 1) / 2)],
  );
  const medianMs = Math.abs(low) <= Math.abs(high) ? low : high;
  return nodes.flatMap(({ name }, index) => {
    const offset = offsets[index];
    if (offset === undefined) return [on(name, noAnswer)];
    const skewMs = offset.offsetMs - medianMs;
    if (Math.abs(skewMs) - offset.errorMs <= skewWarnMs) return [];
    const amount = `${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead of' : 'behind'}`;
    const verdict = Math.abs(skewMs) >= skewFailMs ? fail : warn;
    const fix = 'synchronise it with NTP, for example "timedatectl set-ntp true"';
    return [on(name, verdict(`the clock is ${amount} the other nodes`, fix))];
  });
}

/**
 * Estimates a node's clock offset as NTP does (RFC 5905, section 8). The true offset is within
 * `errorMs`.
 */
function offsetOf({ facts, askedAtMs, returnedAtMs }: Inspection): {
  readonly offsetMs: number;
  readonly errorMs: number;
} {
  const out = facts.receivedAtMs - askedAtMs;
  const back = returnedAtMs - facts.answeredAtMs;
  return { offsetMs: (out - back) / 2, errorMs: Math.max(0, out + back) / 2 };
}

export function judgeCertificates(seen: Observation): DoctorFinding[] {
  if (seen.scope.kind === 'noSwarm') return [onCluster(localOnly(seen.scope))];
  // A node with an expired certificate cannot respond, so use the expiry time that it last
  // reported.
  const ofSilent = seen.nodes.flatMap(({ name, inspection, certificateEndMs = Infinity }) => {
    if (inspection.error === undefined || seen.nowMs < certificateEndMs) return [];
    const message = `the certificate expired at ${formatRfc3339(certificateEndMs)}`;
    return [
      on(name, fail(message, `start its daemon, which asks for a new one, and ${lookThere}`)),
    ];
  });
  const ofAnswering = eachNode(seen, ({ certificate, answeredAtMs }) => {
    if (certificate === undefined) return [skip("the node's certificate cannot be read")];
    const { notBeforeMs, notAfterMs } = certificate;
    const fix =
      "check the node's clock and that it reaches a manager; its log says why it does not renew";
    const end = formatRfc3339(notAfterMs);
    if (answeredAtMs >= notAfterMs) return [fail(`the certificate expired at ${end}`, fix)];
    if (answeredAtMs < notBeforeMs)
      return [fail(`the certificate is not valid before ${formatRfc3339(notBeforeMs)}`, fix)];
    const issuedAtMs = Math.min(notBeforeMs + certificateBackdateMs, notAfterMs);
    const isOverdue = answeredAtMs > issuedAtMs + overdueShare * (notAfterMs - issuedAtMs);
    return isOverdue ? [warn(`renewal is overdue: the certificate expires at ${end}`, fix)] : [];
  });
  return [...ofSilent, ...ofAnswering];
}
