import type { Clock } from '../../common/ports/clock.ts';
import type { RequestContext } from '../../proto/ports/cluster-api.ts';
import type { NodeControl } from '../../proto/ports/node-control.ts';
import type { CallOptions } from '../../common/ports/rpc.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { Random } from '../../common/pure/random.ts';
import {
  newInspectRequest,
  newProbeRun,
  newProbeTarget,
  newSendProbesRequest,
  newTraceTrafficRequest,
  type ProbeTarget,
} from '../../proto/gen/diagnosis.ts';
import type { DoctorReport } from '../../proto/http/doctor-report.ts';
import { diagnosisClient, type DiagnosisClient } from '../../proto/rpc/diagnosis.ts';
import { attempt } from './attempt.ts';
import { inspectionPartMs } from './inspector.ts';
import type { Attempt, Inspection, NodeObservation, Scope, Traffic } from './judge/observation.ts';
import { reportOf } from './judge/report.ts';
import { trafficObstacle } from './judge/traffic-checks.ts';
import { planCluster, planLocal, type Plan, type PlannedNode } from './plan.ts';
import { trafficPartMs } from './traffic-prober.ts';

const clusterReadMs = 3000;
/** A node must give its first answer in this time. It is then known to be alive, and gets `stepMs` for each step. */
const firstAnswerMs = inspectionPartMs + 1500;
const stepMs = trafficPartMs + 3000;

export interface DoctorParts {
  readonly control: Pick<NodeControl, 'facts' | 'cluster'>;
  /** This node's diagnosis service, called without the network. */
  readonly local: DiagnosisClient;
  readonly hostname: string;
  readonly clock: Clock;
  readonly random: Random;
}

/** Makes one call to a node, within a deadline. */
type Ask = <Value>(
  node: PlannedNode,
  call: (client: DiagnosisClient, options: CallOptions) => Promise<Value>,
) => Promise<Attempt<Value>>;

type Probed = Pick<NodeObservation, 'sent' | 'received' | 'sources'>;

/** Runs `shoal doctor`: gathers facts from every node that it can reach, and turns them into a report. */
export class Doctor {
  readonly #parts: DoctorParts;

  constructor(parts: DoctorParts) {
    this.#parts = parts;
  }

  /**
   * Runs all checks. A component that is down becomes a finding, not an error. @throws the reason
   * of the context's signal
   */
  async run(context: RequestContext): Promise<DoctorReport> {
    // The checks can stall a slow manager for long enough to break its connections. Their calls are not idempotent, so all start again.
    const broken = new Set<string>();
    const report = await this.#runOnce(context, broken);
    return broken.size === 0 ? report : await this.#runOnce(context, broken);
  }

  /** @param broken gets the ids of the ready nodes that a call has not reached */
  async #runOnce(context: RequestContext, broken: Set<string>): Promise<DoctorReport> {
    const { clock } = this.#parts;
    const plan = await this.#plan(context);
    const ask = this.#asker(plan.scope, broken, context.signal);
    const [inspected, probed] = await Promise.all([
      Promise.all(
        plan.nodes.map(async (node) => ({
          ...node,
          inspection: await this.#inspect(node, plan.scope, ask),
        })),
      ),
      this.#probe(plan, ask),
    ]);
    const able = inspected.filter((node) => trafficObstacle(node) === undefined);
    const traffic = await this.#testTraffic(plan.scope.kind === 'cluster' ? able : [], ask);
    const nodes = inspected.map((node) => ({
      ...node,
      ...probed.get(node.id),
      traffic: traffic.get(node.id),
    }));
    return reportOf({ ...plan, nodes, nowMs: clock.wallMs() });
  }

  /** A node that has missed a deadline is not asked again, so it delays a run only once. */
  #asker(scope: Scope, broken: Set<string>, signal: AbortSignal): Ask {
    const { control, local, clock } = this.#parts;
    const selfId = control.facts().nodeId;
    const alive = new Set<string>();
    const late = new Map<string, string>();
    return async ({ id, isReady }, call) => {
      const error = late.get(id);
      if (error !== undefined) return { error };
      const startMs = clock.nowMs();
      const durationMs = alive.has(id) ? stepMs : firstAnswerMs;
      // The answer to a concurrent call extends this one to `stepMs`.
      const progress = (): number =>
        alive.has(id) ? Math.min(clock.nowMs() - startMs, stepMs - durationMs) : 0;
      const result = await attempt({ clock, durationMs, signal, progress }, async (inner) => {
        const isSelf = id === selfId || scope.kind !== 'cluster';
        const client = isSelf ? local : diagnosisClient(control.cluster().channelTo(id));
        return await call(client, { signal: inner, deadlineMs: stepMs }).catch((cause: unknown) => {
          if (isReady && !isSelf && isShoalError(cause, 'unavailable')) broken.add(id);
          throw cause;
        });
      });
      if (result.error === undefined) alive.add(id);
      else if (clock.nowMs() - startMs >= durationMs) late.set(id, result.error);
      return result;
    };
  }

  async #plan(context: RequestContext): Promise<Plan> {
    const { control, clock, hostname } = this.#parts;
    const facts = control.facts();
    if (facts.swarmState === 'inactive') return planLocal({ kind: 'noSwarm' }, facts, hostname);
    if (!facts.controlAvailable) return planLocal({ kind: 'notManager' }, facts, hostname);
    const deadline = { clock, durationMs: clusterReadMs, signal: context.signal };
    const read = await attempt(deadline, async (signal) => {
      const api = control.cluster();
      const inner = { ...context, signal };
      const [cluster, nodes, networks] = await Promise.all([
        api.getCluster(inner),
        api.listNodes(inner, new Map()),
        api.listNetworks(inner),
      ]);
      return { cluster, nodes: [...nodes], networks };
    });
    if (read.error === undefined) return planCluster(read.value);
    return planLocal({ kind: 'noQuorum', error: read.error }, facts, hostname);
  }

  #inspect(node: PlannedNode, scope: Scope, ask: Ask): Promise<Attempt<Inspection>> {
    const { clock } = this.#parts;
    const vxlanPort = scope.kind === 'cluster' ? scope.vxlanPort : 0;
    const request = newInspectRequest({ dial: node.dial, vxlanPort });
    return ask(node, async (client, options) => {
      const askedAtMs = clock.wallMs();
      const facts = await client.inspect(request, options);
      return { facts, askedAtMs, returnedAtMs: clock.wallMs() };
    });
  }

  /**
   * Probes the UDP paths in three steps: every node starts recording, sends probes to all recording
   * nodes, then reports what arrived.
   * @returns results by node id
   */
  async #probe({ scope, nodes, mtuBytesMax }: Plan, ask: Ask): Promise<Map<string, Probed>> {
    if (scope.kind !== 'cluster' || nodes.length < 2) return new Map();
    const token = this.#parts.random.u32();
    const run = newProbeRun({ token });
    const peers = nodes.filter(({ dataPathAddress }) => dataPathAddress !== '');
    const started = await Promise.all(
      peers.map((node) => ask(node, (client, options) => client.recordProbes(run, options))),
    );
    const sent = await Promise.all(
      peers.map((node, index) => {
        // Each node begins with its successor, so that no receiver gets all bursts at once.
        const targets = peers.slice(1).flatMap((_, step) => {
          const at = (index + 1 + step) % peers.length;
          const address = started[at]?.value && peers[at]?.dataPathAddress;
          return address === undefined ? [] : targetsAt(address, scope);
        });
        const source = node.dataPathAddress;
        const request = newSendProbesRequest({ token, source, targets, mtuBytesMax });
        return ask(node, async (client, options) => {
          return (await client.sendProbes(request, options)).mtuBytes;
        });
      }),
    );
    const results = peers.map(async (node, index): Promise<[string, Probed]> => {
      const error = started[index]?.error;
      if (error !== undefined) return [node.id, { sent: sent[index], received: { error } }];
      const collected = await ask(node, (client, options) => client.collectProbes(run, options));
      const received =
        collected.error === undefined ? { value: collected.value.arrivals } : collected;
      return [node.id, { sent: sent[index], received, sources: collected.value?.sources }];
    });
    return new Map(await Promise.all(results));
  }

  /** Every node starts tracing, sends probes as its containers would, then reports how far probes got. @returns results by node id */
  async #testTraffic(
    nodes: readonly PlannedNode[],
    ask: Ask,
  ): Promise<Map<string, Attempt<Traffic>>> {
    const run = newProbeRun({ token: this.#parts.random.u32() });
    const request = newTraceTrafficRequest({ ...run, nodeIds: nodes.map(({ id }) => id) });
    const started = await Promise.all(
      nodes.map(async (node) => ({
        node,
        start: await ask(node, (client, options) => client.traceTraffic(request, options)),
      })),
    );
    const sending = started.map(async ({ node, start }) => ({
      node,
      start,
      sent:
        start.error === undefined
          ? await ask(node, (client, options) => client.sendTraffic(run, options))
          : start,
    }));
    const results = (await Promise.all(sending)).map(
      async ({ node, start, sent }): Promise<[string, Attempt<Traffic>]> => {
        if (start.error !== undefined) return [node.id, start];
        const { probes, omissions } = sent.value ?? { probes: [], omissions: [sent.error] };
        const traffic = await ask(node, async (client, options) => {
          const { traces } = await client.collectTraffic(run, options);
          const { trialError } = start.value;
          const counted = probes.filter(({ network }) => network !== '' || trialError === '');
          return { trialError, probes: counted, omissions, traces };
        });
        return [node.id, traffic];
      },
    );
    return new Map(await Promise.all(results));
  }
}

function targetsAt(address: string, scope: Extract<Scope, { kind: 'cluster' }>): ProbeTarget[] {
  const { vxlanPort, wireGuardPort } = scope;
  if (scope.isEncrypted === true && wireGuardPort !== undefined)
    return [newProbeTarget({ address, port: wireGuardPort, measureMtu: true })];
  return [
    newProbeTarget({ address, port: vxlanPort, measureMtu: true }),
    ...(wireGuardPort === undefined ? [] : [newProbeTarget({ address, port: wireGuardPort })]),
  ];
}
