// The state of each floating address, from the nodes' reports.
import { shortList } from '../../../common/pure/text/phrases.ts';
import { newFloatingReport, NodeState, type FloatingReport } from '../../../proto/gen/objects.ts';
import { NodeAvailability, type FloatingAddress } from '../../../proto/gen/specs.ts';
import type { AddressNode, FloatingAddressInfo } from '../../../proto/http/addresses.ts';
import { floatingAddresses, floatingReport, mayHold } from '../../specs/nodes/floating.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { clusterSubject, type Finding, type ProblemSources } from './finding.ts';
import { missingPackage } from '../../../common/pure/host/host-formats.ts';

/** The last report of a dead holder stands until the node is marked down, so for this long a newer claim replaces it. */
const takeoverMs = 45_000;

interface Candidate extends AddressNode {
  readonly report: FloatingReport;
  /** 2 for a healthy node, 1 for a drained one, 0 for one that cannot serve. */
  readonly fitness: number;
}

/** Without a remedy of its own, a trouble gets the general one. */
interface Trouble extends Pick<Finding, 'cause' | 'nodeIds'> {
  readonly remedy?: string;
}

export function addressFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  return floatingAddresses(view).flatMap((spec) => {
    const isRestored = spec.onlyNodeIds.length > 0;
    if (isRestored && isRehearsal(view)) return [];
    const { errors, warnings } = troublesOf(candidatesOf(view, spec, nowMs), spec);
    const remedy = isRestored
      ? `once the original cluster is off, run "shoal address add ${spec.provider ? '--provider ' : ''}${spec.address}"`
      : '"shoal address ls" shows the state of each node';
    const common = { subject: clusterSubject, remedy };
    return [
      ...errors.map((one): Finding => ({ ...common, kind: 'address-failing', ...one })),
      ...warnings.map((one): Finding => ({ ...common, kind: 'address-at-risk', ...one })),
    ];
  });
}

export function addressInfo(
  view: StoreView,
  spec: FloatingAddress,
  nowMs: number,
): FloatingAddressInfo {
  const nodes = candidatesOf(view, spec, nowMs);
  const isLeaving = ({ report, fitness }: Candidate): boolean =>
    report.programPending || inState(nodes, 'standby').some((one) => one.fitness > fitness);
  const { errors, warnings } = troublesOf(nodes, spec);
  return {
    Address: spec.address,
    Provider: spec.provider,
    RouterID: spec.routerId,
    Moving: inState(nodes, 'holder').some(isLeaving),
    Nodes: nodes.map(({ ID, Name, State, Reason }) => ({ ID, Name, State, Reason })),
    Errors: errors.map(({ cause }) => cause),
    Warnings: warnings.map(({ cause }) => cause),
  };
}

/** Why the managers cannot ask the node about an address, or empty. */
export function whyAbsent({ status }: NodeRow): string {
  if (status.state === NodeState.nodeDown) return 'it is down';
  return status.description === undefined ? 'it has not connected yet' : '';
}

function candidatesOf(view: StoreView, spec: FloatingAddress, nowMs: number): Candidate[] {
  const reported = view.nodes().map((node) => candidateOf(node, spec));
  return withoutFormerHolders(reported, nowMs).toSorted((left, right) =>
    compareText(left.Name, right.Name),
  );
}

function candidateOf(node: NodeRow, spec: FloatingAddress): Candidate {
  const report = floatingReport(node, spec.address) ?? newFloatingReport();
  const { error, fault } = report;
  const isDrained = node.spec.availability === NodeAvailability.drain;
  const fitness = fault === '' ? 2 - Number(isDrained) : 0;
  const as = (State: AddressNode['State'], Reason: string): Candidate => ({
    ID: node.id,
    Name: nodeName(node),
    State,
    Reason,
    report,
    fitness,
  });
  if (whyAbsent(node) !== '') return as('excluded', whyAbsent(node));
  if (!mayHold(spec, node)) return as('excluded', 'it joined after a restore');
  const note = error || fault || (isDrained ? 'the node is drained' : '');
  if (report.heldSinceMs > 0) return as('holder', note);
  if (error !== '') return as(report.source === '' ? 'excluded' : 'failed', error);
  return as(report.running ? 'standby' : 'starting', note);
}

function withoutFormerHolders(nodes: readonly Candidate[], nowMs: number): readonly Candidate[] {
  const [newest, ...older] = inState(nodes, 'holder').toSorted(
    (left, right) => right.report.heldSinceMs - left.report.heldSinceMs,
  );
  if (newest?.report.rival !== '' || Math.abs(nowMs - newest.report.heldSinceMs) > takeoverMs)
    return nodes;
  const Reason = `it has not reported since ${newest.Name} took over`;
  return nodes.map((one) => (older.includes(one) ? { ...one, State: 'starting', Reason } : one));
}

function troublesOf(
  nodes: readonly Candidate[],
  { address }: FloatingAddress,
): Record<'errors' | 'warnings', Trouble[]> {
  const subject = `the floating address ${address}`;
  return {
    errors: [
      ...errorsOf(nodes, subject).map((cause) => ({ cause })),
      ...closedPorts(nodes, 'holder', `holds ${subject}`),
    ],
    warnings: [
      ...warningsOf(nodes, subject),
      ...closedPorts(nodes, 'standby', `stands by for ${subject}`),
      ...missingPackages(nodes, subject),
    ],
  };
}

/** A port counts only if it answers on another member: a firewall that admits only a CDN closes it on all. */
function closedPorts(
  nodes: readonly Candidate[],
  state: AddressNode['State'],
  role: string,
): Trouble[] {
  const members = [...inState(nodes, 'holder'), ...inState(nodes, 'standby')];
  const probes = members.flatMap(({ report }) => report.probes);
  const open = Map.groupBy(
    probes.filter(({ answers }) => answers),
    ({ port }) => port,
  );
  return inState(nodes, state).flatMap(({ ID, Name, report }) => {
    const closed = probes
      .filter(({ nodeId }) => nodeId === ID)
      .map(({ port }) => port)
      .filter((port) => open.get(port)?.every(({ nodeId }) => nodeId !== ID) === true);
    if (closed.length === 0 || report.fault !== '') return [];
    const numbers = [...new Set(closed)];
    const ports = `TCP ${numbers.length > 1 ? 'ports' : 'port'} ${numbers.join(' and ')}`;
    return {
      cause: `${Name} ${role}, but does not answer on ${ports}, while another node does`,
      remedy: `allow ${ports} in the firewall of ${Name} ("iptables -S" and "nft list ruleset" there show its rules), and in its provider's`,
    };
  });
}

function missingPackages(nodes: readonly Candidate[], subject: string): Trouble[] {
  return inState(nodes, 'excluded')
    .filter(({ Reason }) => Object.values<string>(missingPackage).includes(Reason))
    .map(({ Name, Reason }) => ({
      cause: `${Name} cannot take over ${subject}: ${Reason}`,
      remedy: `run "shoal cluster up HOST" with the ssh destination of ${Name}, or install the package there`,
    }));
}

function errorsOf(nodes: readonly Candidate[], subject: string): string[] {
  const holders = inState(nodes, 'holder');
  const [holder] = holders;
  if (holder === undefined) return [`no node holds ${subject}${reasonsOf(nodes)}`];
  if (holders.length > 1)
    return [
      `${subject} has ${holders.length} holders (${shortList(holders.map(({ Name }) => Name))}): allow VRRP (IP protocol 112) between them`,
    ];
  const { rival, programError } = holder.report;
  return [
    rival && `${holder.Name} holds ${subject}, but another machine (${rival}) answers for it too`,
    programError && `${holder.Name} cannot claim ${subject} from the provider: ${programError}`,
  ].filter(Boolean);
}

function warningsOf(nodes: readonly Candidate[], subject: string): Trouble[] {
  const [holder, second] = inState(nodes, 'holder');
  if (holder === undefined || second !== undefined) return [];
  const others = nodes.filter((one) => one !== holder);
  const trouble = holder.report.error || holder.report.fault;
  if (trouble !== '') return [{ cause: `${holder.Name} holds ${subject}, but ${trouble}` }];
  if (others.every(({ State }) => State === 'failed' || State === 'excluded')) {
    const cause = `only ${holder.Name} can hold ${subject}, so it fails with that node${reasonsOf(others)}`;
    return [{ cause, nodeIds: others.map(({ ID }) => ID) }];
  }
  return others.flatMap(({ ID, Name, State, report }) => {
    const error = State === 'excluded' ? '' : report.error || report.programError || report.fault;
    return error ? { cause: `${Name} cannot take over ${subject}: ${error}`, nodeIds: [ID] } : [];
  });
}

function inState(nodes: readonly Candidate[], state: AddressNode['State']): Candidate[] {
  return nodes.filter(({ State }) => State === state);
}

/** The nodes' reasons in parentheses after a space, or empty. */
export function reasonsOf(nodes: readonly Pick<AddressNode, 'Name' | 'Reason'>[]): string {
  const groups = Map.groupBy(
    nodes.filter(({ Reason }) => Reason !== ''),
    ({ Reason }) => Reason,
  );
  const texts = Array.from(
    groups,
    ([reason, same]) => `${shortList(same.map(({ Name }) => Name))}: ${reason}`,
  );
  return texts.length === 0 ? '' : ` (${texts.join('; ')})`;
}
