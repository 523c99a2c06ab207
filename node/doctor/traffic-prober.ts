import type { Clock } from '../../common/ports/clock.ts';
import type { EngineApi } from '../../common/ports/engine-api.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { maxStretch, withStallLimit } from '../../common/run/deadline.ts';
import { unlessCode } from '../../common/run/failures.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type {
  CollectTrafficResponse,
  SendTrafficResponse,
  TraceTrafficRequest,
  TraceTrafficResponse,
  TrafficProbe,
} from '../../proto/gen/diagnosis.ts';
import { trialNetworkId, type TrialNetwork } from '../../worker/network/trial-network.ts';
import { attempt } from './attempt.ts';
import type { Origin, RunInNamespace, UdpHost } from './port.ts';
import { roundGapMs, rounds } from './probe-format.ts';
import { doctorRecordingMs, type Recordings } from './recordings.ts';
import { readTraces, traceLines, tracePayload } from './trace-format.ts';
import { planTraffic, testedNetworksMax, type Sender } from './traffic-plan.ts';

/** How long a node may take to set up the trial network, and to send its probes. Milliseconds. */
export const trafficPartMs = 17_000;
/** How long `collect` waits for the removal of the trial network, which continues afterwards. */
const removalMs = 1500;

/** The discard port, in case a probe arrives after the tracing has ended. */
const probePort = 9;

export interface TrafficProberParts {
  readonly recordings: Recordings;
  /** Returns undefined while the node's worker is not running. */
  readonly trial: () => Pick<TrialNetwork, 'applied' | 'hold'> | undefined;
  readonly engine: Pick<EngineApi, 'inspectContainer'>;
  readonly runInNamespace: RunInNamespace;
  readonly udp: UdpHost;
  readonly clock: Clock;
}

interface Run {
  readonly ring: readonly string[];
  readonly stop: AbortController;
  /** Resolves when the run no longer holds the trial network. */
  readonly released: Promise<void>;
}

/** One node's part in the test of containers' traffic: it sends probes as containers do, and traces those that pass through the host. */
export class TrafficProber implements AsyncDisposable {
  readonly #parts: TrafficProberParts;
  readonly #group = new TaskGroup();
  /** By token. `Recordings` limits their number. */
  readonly #runs = new Map<number, Run>();

  constructor(parts: TrafficProberParts) {
    this.#parts = parts;
  }

  /** Starts tracing, and sets up the trial network. @throws ShoalError when the node cannot trace */
  async trace(
    { token, nodeIds: ring }: TraceTrafficRequest,
    signal: AbortSignal,
  ): Promise<TraceTrafficResponse> {
    const { recordings, clock } = this.#parts;
    const trial = this.#trial();
    await recordings.start(token, (table) => traceLines(table, token));
    const stop = new AbortController();
    const ready = Promise.withResolvers<string>();
    const ended = AbortSignal.any([this.#group.signal, stop.signal]);
    const holding = {
      setId: `doctor-${token}`,
      ring,
      ready: () => {
        ready.resolve('');
      },
    };
    const released = withStallLimit(
      { clock, durationMs: doctorRecordingMs, signal: ended },
      async (inner) => {
        await trial.hold(holding, inner).catch((error: unknown) => {
          if (!isShoalError(error)) throw error;
          ready.resolve(error.message);
        });
        // The node's containers are tested even without the trial network.
        await clock.sleep(maxStretch * doctorRecordingMs, inner);
      },
    )
      .catch((error: unknown) => {
        if (!isShoalError(error) && !ended.aborted) throw error;
      })
      .finally(() => this.#runs.delete(token));
    this.#runs.set(token, { ring, stop, released });
    this.#group.spawn('trial network', () => released);
    const { value, error } = await attempt(
      { clock, durationMs: trafficPartMs, signal },
      () => ready.promise,
    );
    const reason = value ?? error;
    return { trialError: reason === '' ? '' : `no trial network: ${reason}` };
  }

  /** @throws ShoalError `notFound` when the tracing has ended; `unavailable` while the node's networks are not set up */
  async send(token: number, signal: AbortSignal): Promise<SendTrafficResponse> {
    const { clock } = this.#parts;
    const { ring } = this.#run(token);
    const { senders, fromHost, isPartial } = planTraffic(this.#trial().applied(), { ring, token });
    const deadline = { clock, durationMs: trafficPartMs, signal };
    const results = await Promise.all([
      attempt(deadline, (inner) => this.#sendFromHost(fromHost, token, inner)),
      ...senders.map((sender) =>
        attempt(deadline, (inner) => this.#sendFrom(sender, token, inner)),
      ),
    ]);
    const partial = `the node has containers on more than ${testedNetworksMax} networks, and each run picks ${testedNetworksMax}`;
    return {
      probes: results.flatMap(({ value }) => value ?? []),
      omissions: [
        ...new Set(results.flatMap(({ error }) => error ?? [])),
        ...(isPartial ? [partial] : []),
      ],
    };
  }

  /** Ends the tracing, and removes the trial network. @throws ShoalError `notFound` when the tracing has ended already */
  async collect(token: number, signal: AbortSignal): Promise<CollectTrafficResponse> {
    const { recordings, clock } = this.#parts;
    const { stop, released } = this.#run(token);
    const listing = await recordings.end(token, signal).finally(() => {
      stop.abort();
    });
    await attempt({ clock, durationMs: removalMs, signal }, (inner) =>
      awaitSignal(released, inner),
    );
    return { traces: readTraces(listing) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#group[Symbol.asyncDispose]();
  }

  async #sendFromHost(
    probes: readonly TrafficProbe[],
    token: number,
    signal: AbortSignal,
  ): Promise<readonly TrafficProbe[]> {
    const { udp, clock } = this.#parts;
    for (let round = 0; round < rounds && probes.length > 0; round += 1) {
      for (const { source, destination: address } of probes)
        await udp.send({ source, address, port: probePort }, [tracePayload(token)], signal);
      await clock.sleep(roundGapMs, signal);
    }
    return probes;
  }

  /** @returns the probes that count: none from a container that has stopped meanwhile */
  async #sendFrom(
    sender: Sender,
    token: number,
    signal: AbortSignal,
  ): Promise<readonly TrafficProbe[]> {
    const { member, network, networkId, probes } = sender;
    const origin = await this.#originOf(sender, signal);
    if (origin === undefined) return [];
    const routes = probes.map(({ source, destination: address, nodeId }) => ({
      source,
      address,
      port: nodeId === '' ? 53 : probePort,
    }));
    // The DNS server answers only containers.
    const lookup =
      networkId === trialNetworkId ? undefined : { name: member.name, server: network.gateway };
    const job = { payload: tracePayload(token), routes, rounds, gapMs: roundGapMs, lookup };
    const lookupError = await this.#parts.runInNamespace(origin, job, signal);
    const { sets } = this.#trial().applied();
    if (
      !sets
        .values()
        .some(({ members }) => members.some(({ id, serving }) => serving && id === member.id))
    )
      return [];
    return probes.map((probe) => (probe.nodeId === '' ? { ...probe, lookupError } : probe));
  }

  async #originOf(
    { member, address, networkId, network }: Sender,
    signal: AbortSignal,
  ): Promise<Origin | undefined> {
    if (networkId === trialNetworkId)
      return { bridge: network.bridge, address, gateway: network.gateway };
    const inspection = this.#parts.engine.inspectContainer(member.name, signal);
    const pid = (await unlessCode('notFound', inspection))?.State.Pid ?? 0;
    return pid > 0 ? { pid } : undefined;
  }

  #trial(): Pick<TrialNetwork, 'applied' | 'hold'> {
    const trial = this.#parts.trial();
    if (trial === undefined)
      throw new ShoalError('unavailable', "the node's worker is not running");
    return trial;
  }

  #run(token: number): Run {
    const run = this.#runs.get(token);
    if (run === undefined) throw new ShoalError('notFound', 'the recording has expired');
    return run;
  }
}
