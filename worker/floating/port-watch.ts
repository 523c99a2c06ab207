import type { FloatingMember } from '../../proto/gen/dispatcher.ts';
import { newPortProbe, type PortProbe } from '../../proto/gen/objects.ts';
import type { FloatingHost } from './port.ts';

export const portPollMs = 5000;
/** Fewer failures in a row may be a restart, or a death that the managers have yet to notice. */
const failuresMin = 4;
/** Each member tries this many of those after it, so the work does not grow with the cluster. */
const neighbours = 2;

/** Tries the route ports of other members, which cannot see their own firewalls. It uses their own addresses, so a move changes nothing. */
export class PortWatch {
  readonly #host: FloatingHost;
  readonly #nodeId: string;
  #failures = new Map<string, number>();
  #probes: readonly PortProbe[] = [];

  constructor(host: FloatingHost, nodeId: string) {
    this.#host = host;
    this.#nodeId = nodeId;
  }

  get probes(): readonly PortProbe[] {
    return this.#probes;
  }

  async probe(
    members: readonly FloatingMember[],
    ports: readonly number[],
    signal: AbortSignal,
  ): Promise<void> {
    const own = members.findIndex(({ nodeId }) => nodeId === this.#nodeId);
    const ring = own < 0 ? [] : [...members.slice(own + 1), ...members.slice(0, own)];
    const targets = ring.filter(({ down }) => !down).slice(0, neighbours);
    const failures = new Map<string, number>();
    const attempts = targets.flatMap(({ nodeId, source }) =>
      ports.map(async (port) => {
        const key = `${nodeId} ${port}`;
        const answers = await this.#host.accepts(source, port, signal);
        const count = answers ? 0 : (this.#failures.get(key) ?? 0) + 1;
        failures.set(key, count);
        return answers || count >= failuresMin ? [newPortProbe({ nodeId, port, answers })] : [];
      }),
    );
    this.#probes = (await Promise.all(attempts)).flat();
    this.#failures = failures;
  }
}
