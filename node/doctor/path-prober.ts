import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import type { CollectProbesResponse, SendProbesRequest } from '../../proto/gen/diagnosis.ts';
import { KernelTools } from '../../worker/network/kernel-tools.ts';
import { wireMtu } from '../../worker/dataplane/kernel/node-plan.ts';
import type { UdpHost } from './port.ts';
import {
  probePayloads,
  readArrivals,
  readSources,
  recordingLines,
  roundGapMs,
  rounds,
} from './probe-format.ts';
import type { Recordings } from './recordings.ts';

export interface PathProberParts {
  readonly recordings: Recordings;
  readonly commands: Commands;
  readonly udp: UdpHost;
  readonly clock: Clock;
}

/** Sends and records the UDP probes between the hosts. */
export class PathProber {
  readonly #parts: PathProberParts;
  readonly #tools: KernelTools;

  constructor(parts: PathProberParts) {
    this.#parts = parts;
    this.#tools = new KernelTools(parts.commands);
  }

  /** Starts recording incoming probes. @throws as `Recordings.start` */
  async record(token: number): Promise<void> {
    await this.#parts.recordings.start(token, (table) => recordingLines(table, token));
  }

  /** Ends a recording. @throws ShoalError `notFound` when it has ended already */
  async collect(token: number, signal: AbortSignal): Promise<CollectProbesResponse> {
    const listing = await this.#parts.recordings.end(token, signal);
    return { arrivals: readArrivals(listing), sources: readSources(listing) };
  }

  /** Sends probes to the peers. @returns the size of the largest probe */
  async send(request: SendProbesRequest, signal: AbortSignal): Promise<number> {
    const { udp, clock } = this.#parts;
    const { token, targets, mtuBytesMax } = request;
    const links = await this.#tools.links(signal);
    const link = links.find(({ addresses }) => addresses.includes(request.source));
    // Use the same source address as the VXLAN device.
    const source = link && request.source;
    const mtuBytes = Math.min(wireMtu(link, links), mtuBytesMax || Infinity);
    const small = probePayloads(token);
    const all = probePayloads(token, mtuBytes);
    for (let round = 0; round < rounds; round += 1) {
      for (const { address, port, measureMtu } of targets) {
        if (parseIpv4(address) !== undefined)
          await udp.send({ source, address, port }, measureMtu ? all : small, signal);
      }
      await clock.sleep(roundGapMs, signal);
    }
    return mtuBytes;
  }
}
