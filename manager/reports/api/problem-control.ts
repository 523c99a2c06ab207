import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { ProblemApi } from '../../../proto/ports/problem-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { Slicer } from '../../../common/run/slicer.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import type { RouteCertificates } from '../../https/route-certificates.ts';
import type { ProblemSources } from '../problems/finding.ts';
import { ProblemList } from '../problems/problem-list.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import type { ServiceCondition } from '../../../proto/http/conditions.ts';
import { mapInSteps, type Steps } from '../../../common/pure/steps.ts';
import { serviceCondition } from '../../stacks/release/rules/current-condition.ts';
import { findService } from '../../controlapi/services/service.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { pathWarning } from '../../specs/nodes/path-warning.ts';
import { problemsFor } from '../../access/stack-tokens/scoped-reports.ts';
import { viewFor } from '../../access/scope/scoped-view.ts';
import { withDeadline } from '../../../common/run/deadline.ts';

/** How long the list waits for a current store. Less than a request may take, so that a manager with a hung disk still answers. */
const confirmationMs = 15_000;

/** What the daemon adds to the store's contents. */
export interface DaemonFacts {
  /** Returns the warnings of this manager's node. */
  readonly warnings?: () => readonly string[];
  readonly impairment?: () => ProblemSources['impairment'];
  /** Returns when the issuing root of a bundle expires. */
  readonly rootExpiresMs?: (trustRootPem: string) => number;
  readonly consensusFacts?: () => ProblemSources['consensus'];
  readonly clocks?: () => ProblemSources['clocks'];
  readonly failingRoutes?: () => ProblemSources['failingRoutes'];
  readonly isMachinePresent?: ProblemSources['isMachinePresent'];
  readonly refusedClients?: () => ProblemSources['refusedClients'];
}

interface ProblemParts extends DaemonFacts, Pick<ProblemSources, 'isReachable'> {
  readonly ca: { readonly clock: Clock };
  readonly nodeId?: string;
  readonly proposer: ProposerPort;
  readonly certificates?: RouteCertificates | undefined;
  readonly leaderNodeId: () => string;
  readonly wallMs: () => number;
}

/** Gathers the sources of the problem list on one manager. */
export class ProblemControl implements ProblemApi {
  readonly #parts: ProblemParts;
  readonly #list = new ProblemList();
  readonly #slicer: Slicer;

  constructor(parts: ProblemParts) {
    this.#parts = parts;
    this.#slicer = new Slicer(parts.ca.clock);
  }

  async list(context: RequestContext): Promise<readonly Problem[]> {
    const { signal } = context;
    let hasLeader = true;
    try {
      const deadline = { clock: this.#parts.ca.clock, durationMs: confirmationMs, signal };
      await withDeadline(deadline, (inner) => this.#parts.proposer.barrier(inner));
    } catch (error) {
      if (!isShoalError(error, 'lostQuorum') && !isShoalError(error, 'timeout')) throw error;
      hasLeader = false;
    }
    const all = await this.#slicer.run(this.#compute(hasLeader, { suggests: true }), signal);
    return problemsFor(this.#parts.proposer.view, context, all);
  }

  async conditions(
    { signal, scope }: RequestContext,
    ref?: string,
  ): Promise<readonly ServiceCondition[]> {
    const { proposer, wallMs } = this.#parts;
    await proposer.barrier(signal);
    const own = viewFor(proposer.view, { scope });
    const judge = ({ id }: ServiceRow): ServiceCondition[] => {
      // The service may have changed since the first step, and must match its tasks.
      const { view } = proposer;
      const service = view.service(id);
      return service ? [serviceCondition(view, service, clusterNowMs(view, wallMs()))] : [];
    };
    if (ref !== undefined) {
      const service = findService(own, ref);
      const [condition] = judge(service);
      return condition ? [{ ...condition, Warning: pathWarning(proposer.view, service) }] : [];
    }
    return (await this.#slicer.run(mapInSteps(own.services(), judge), signal)).flat();
  }

  /** The list for the leader's metrics, without a read barrier or suggested changes. */
  ofLeader(): Promise<readonly Problem[]> {
    return this.#slicer.run(this.#compute(true, { suggests: false }), new AbortController().signal);
  }

  /** Reads the sources when the computation gets its turn. */
  *#compute(hasLeader: boolean, options: { readonly suggests: boolean }): Steps<Problem[]> {
    return yield* this.#list.compute(this.#sources(hasLeader), options);
  }

  #sources(hasLeader: boolean): ProblemSources {
    const { proposer, nodeId = '', certificates, warnings, rootExpiresMs } = this.#parts;
    const { view } = proposer;
    const leaderId = this.#parts.leaderNodeId();
    const rootPem = view.cluster()?.lifecycle.trustRootPem;
    return {
      view,
      nowMs: clusterNowMs(view, this.#parts.wallMs()),
      hasLeader,
      consensus: this.#parts.consensusFacts?.(),
      isReachable: (node) => node.id === leaderId || this.#parts.isReachable(node),
      nodeId,
      warnings: warnings?.() ?? [],
      impairment: this.#parts.impairment?.(),
      rootExpiresMs: rootPem ? rootExpiresMs?.(rootPem) : undefined,
      certificates: [...(certificates?.statuses().values() ?? [])],
      clocks: this.#parts.clocks?.(),
      failingRoutes: this.#parts.failingRoutes?.(),
      isMachinePresent: this.#parts.isMachinePresent,
      refusedClients: this.#parts.refusedClients?.(),
    };
  }
}
