import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { FloatingGroup, Topology } from '../../proto/gen/dispatcher.ts';
import { newFloatingReport, type FloatingReport } from '../../proto/gen/objects.ts';
import {
  lowestPriority,
  peersOf,
  priorityOf,
  whyNotStart,
} from '../dataplane/floating/election.ts';
import type { InstancePlan } from '../dataplane/floating/keepalived-config.ts';
import {
  addressClash,
  floatingLabel,
  placeAddress,
  type HostAddress,
  type Placement,
} from '../dataplane/floating/placement.ts';
import { AddressTools, type ToolParts } from './address-tools.ts';
import { portPollMs, PortWatch } from './port-watch.ts';
import type { VrrpInstance } from './port.ts';
import { ProviderProgram } from './provider-program.ts';

export const keeperPollMs = 400;
const rivalPollMs = 3000;
/** Probes in a row that a rival must answer. A member that wakes from a pause has the address until it hears the holder. */
const rivalProbes = 2;
const retryMs = 2000;
/** A shorter fault moves nothing. A new daemon gets longer, because it has yet to adopt the proxy. */
const faultDelayMs = 1000;
const adoptionMs = 10_000;
/** A former holder reports its loss this late, so that the managers hear of its successor first. */
const lossDelayMs = 1000;
/** Surveys that must find the address free. The first member goes ahead, so that the others prove that they hear it. */
const freeSurveys = { first: 1, other: 3, unverified: 8 };
/** Surveys that may fail without a report, while firewalls open and the holder learns of this node. */
const quietSurveys = 6;

export interface KeeperParts extends ToolParts {
  readonly nodeId: string;
  readonly log: Log;
  readonly topology: () => Topology | undefined;
  /** Why the node cannot serve clients, or empty. */
  readonly fault: () => string;
  /** The UDP ports that only the proxy serves. */
  readonly udpPorts: () => readonly number[];
  readonly routePorts: () => readonly number[];
  readonly hasManager: () => boolean;
  readonly reportChanged: () => void;
}

/** Returns where this node would hold the address, or why it cannot. */
export function placementOn(
  { host, topology, nodeId }: KeeperParts,
  wanted: Pick<FloatingGroup, 'address' | 'provider'>,
  addresses: readonly HostAddress[],
): Placement | string {
  const self = topology()?.peers.find((peer) => peer.nodeId === nodeId);
  const placement = placeAddress(wanted, addresses, self?.dataPathAddress ?? '');
  if (typeof placement === 'string') return placement;
  return host.lacks(wanted.provider) || addressClash(wanted.address, addresses) || placement;
}

/** Supervises the keepalived of one address. keepalived moves the address; the keeper sets this node's priority, and reports. */
export class AddressKeeper {
  group: FloatingGroup;
  readonly #parts: KeeperParts;
  readonly #instance: VrrpInstance;
  readonly #tools: AddressTools;
  readonly #program: ProviderProgram;
  readonly #ports: PortWatch;
  readonly #adoptedUntilMs: number;
  #placement: Placement | string = '';
  #report = newFloatingReport();
  #holds = false;
  #heldAtMs = -Infinity;
  #servedAtMs = -Infinity;
  #isLeaving = false;
  #isRemoved = false;
  #surveys = { free: 0, failed: 0 };
  #redirected: string | undefined;
  #rival = '';
  #rivalAnswers = 0;
  #unheldAtMs = -Infinity;
  #error = '';

  /** The report is complete at once: without it, the managers would take this node from its peers' lists. */
  constructor(parts: KeeperParts, group: FloatingGroup) {
    this.#parts = parts;
    this.group = group;
    this.#instance = parts.host.instance(group.address);
    this.#tools = new AddressTools(parts, group.address);
    this.#program = new ProviderProgram(parts, group.address, this.#instance);
    this.#ports = new PortWatch(parts.host, parts.nodeId);
    this.#adoptedUntilMs = this.#instance.isRunning()
      ? parts.clock.nowMs() + adoptionMs
      : -Infinity;
    this.#report = this.#observe();
  }

  get report(): FloatingReport {
    return this.#report;
  }

  /** Runs until `signal` aborts, and leaves keepalived running. */
  async run(signal: AbortSignal): Promise<void> {
    await using jobs = new TaskGroup(signal);
    const repeat = (name: string, everyMs: number, step: () => Promise<void> | void): void => {
      jobs.spawn(name, () => this.#repeat(everyMs, step, jobs.signal));
    };
    repeat('priority', keeperPollMs, () => this.#refresh());
    repeat('keepalived', keeperPollMs, () => this.#reconcile(jobs.signal));
    repeat('ports', portPollMs, () =>
      this.#ports.probe(this.group.members, this.#parts.routePorts(), jobs.signal),
    );
    if (this.group.provider)
      repeat('program', keeperPollMs / 4, () => this.#program.runIfDue(jobs.signal));
    else repeat('rivals', rivalPollMs, () => this.#findRival(jobs.signal));
    await jobs.settle();
  }

  /** Lets any other member take the address. */
  stepDown(): void {
    this.#isLeaving = true;
  }

  async #repeat(
    everyMs: number,
    step: () => Promise<void> | void,
    signal: AbortSignal,
  ): Promise<void> {
    for (;;) {
      try {
        await step();
      } catch (error) {
        if (!isShoalError(error) || signal.aborted) throw error;
        this.#error = error.message;
        await this.#parts.clock.sleep(retryMs, signal);
      }
      await this.#parts.clock.sleep(everyMs, signal);
    }
  }

  #observe(): FloatingReport {
    const { host, clock } = this.#parts;
    const { address, provider } = this.group;
    const addresses = host.addresses();
    const nowMs = clock.nowMs();
    const placement = placementOn(this.#parts, this.group, addresses);
    const label = typeof placement === 'string' ? '' : floatingLabel(placement.device);
    this.#placement = placement;
    this.#holds = addresses.some((one) => one.address === address && one.label === label);
    this.#program.setHolding(provider && this.#holds);
    this.#program.setMembers(this.group.members);
    if (typeof placement === 'string') return newFloatingReport({ address, error: placement });
    if (this.#holds) this.#heldAtMs = nowMs;
    else [this.#rival, this.#rivalAnswers, this.#unheldAtMs] = ['', 0, nowMs];
    const fault = this.#parts.fault() || this.#program.fault;
    if (fault === '') this.#servedAtMs = nowMs;
    const isLasting = nowMs >= Math.max(this.#servedAtMs + faultDelayMs, this.#adoptedUntilMs);
    const isHolder = nowMs - this.#heldAtMs < lossDelayMs;
    return newFloatingReport({
      address,
      source: placement.source,
      error: this.#error,
      running: this.#instance.isRunning(),
      heldSinceMs: isHolder ? this.#report.heldSinceMs || Math.ceil(clock.wallMs()) : 0,
      fault: this.#isLeaving ? 'the node is shutting down' : isLasting ? fault : '',
      rival: this.#rival,
      programPending: this.#program.isPending,
      programError: this.#program.error,
      probes: this.#ports.probes,
    });
  }

  #refresh(): void {
    const before = JSON.stringify(this.#report);
    this.#report = this.#observe();
    if (JSON.stringify(this.#report) !== before) {
      const { address, running, fault, error } = this.#report;
      const fields = { address, holds: this.#holds, running, fault, reason: error };
      this.#parts.log.at('info', 'the state of a floating address changed', fields);
      this.#parts.reportChanged();
    }
    const isUnjudged = this.#servedAtMs === -Infinity && this.#report.fault === '';
    if (this.#report.running) this.#instance.renew(isUnjudged ? undefined : this.#priority());
  }

  #priority(): number {
    const { topology, nodeId } = this.#parts;
    if (this.#isLeaving) return lowestPriority;
    const healthy = topology()?.drainedNodes.includes(nodeId) === true ? 'drained' : 'serving';
    const state = this.#report.fault === '' ? healthy : 'faulty';
    return priorityOf(state, Math.max(0, this.#rank()), this.#holds);
  }

  #rank(): number {
    return this.group.members.findIndex(({ nodeId }) => nodeId === this.#parts.nodeId);
  }

  #plan(): InstancePlan | undefined {
    if (typeof this.#placement === 'string' || this.#rank() < 0) return undefined;
    const { address, routerId } = this.group;
    return {
      ...this.#placement,
      address,
      routerId,
      peers: peersOf(this.group, this.#parts.nodeId),
    };
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const plan = this.#plan();
    // Of two holders, the one without a manager has the older list of peers, or is cut off.
    const yields = this.#rivalAnswers >= rivalProbes && !this.#parts.hasManager();
    if (plan === undefined || yields || !this.#instance.isRunning()) {
      if (!this.#isRemoved) await this.#tools.remove(signal);
      [this.#isRemoved, this.#redirected] = [true, undefined];
      [this.#rival, this.#rivalAnswers] = ['', 0];
      if (plan === undefined) return;
      // The instance's files also tell a later sweep about the survey's table.
      this.#instance.renew(lowestPriority);
      if (!(await this.#mayStart(plan, signal))) return;
      this.#isRemoved = false;
      this.#surveys = { free: 0, failed: 0 };
      this.#instance.renew(this.#priority());
    }
    await this.#instance.apply(plan, signal);
    const ports = this.#parts.udpPorts();
    if (ports.join() !== this.#redirected) {
      if (!plan.isOnLink) await this.#tools.addToLoopback(signal);
      await this.#tools.redirectUdp(ports, signal);
      this.#redirected = ports.join();
    }
    this.#error = '';
  }

  async #mayStart(plan: InstancePlan, signal: AbortSignal): Promise<boolean> {
    const { nodeId, hasManager } = this.#parts;
    const { provider } = this.group;
    const [hearsHolder, answeredBy] = await Promise.all([
      this.#tools.hearsHolder(plan, signal),
      provider ? undefined : this.#tools.answeredBy(plan.device, signal),
    ]);
    const isClaimed =
      hasManager() && this.group.members.some((one) => one.holds && one.nodeId !== nodeId);
    const reason = whyNotStart({ hearsHolder, answeredBy, isClaimed });
    const { free, failed } = this.#surveys;
    this.#surveys = reason === '' ? { free: free + 1, failed: 0 } : { free: 0, failed: failed + 1 };
    if (this.#surveys.failed > quietSurveys) this.#error = reason;
    if (reason !== '' || JSON.stringify(plan) !== JSON.stringify(this.#plan())) return false;
    const place = this.#rank() === 0 ? 'first' : 'other';
    return hearsHolder || free + 1 >= freeSurveys[provider && !hasManager() ? 'unverified' : place];
  }

  async #findRival(signal: AbortSignal): Promise<void> {
    if (!this.#holds || typeof this.#placement === 'string') return;
    const rival = await this.#tools.answeredBy(this.#placement.device, signal);
    // The answer may be that of a successor. `#observe` then drops it.
    this.#rivalAnswers = rival === '' ? 0 : this.#rivalAnswers + 1;
    // The kernel of the former holder answers while only its processes are paused.
    const isSettled = this.#parts.clock.nowMs() - this.#unheldAtMs >= limits.nodePauseMs;
    this.#rival = isSettled && this.#rivalAnswers >= rivalProbes ? rival : '';
    this.#refresh();
  }
}
