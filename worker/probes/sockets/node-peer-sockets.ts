import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { netError } from '../../../common/platform/net.ts';
import { peerPort, peerReportAddress } from '../../../common/pure/net/data-plane.ts';
import type { ProbeOutcome } from '../../dataplane/liveness/peer-detector.ts';
import type { PeerSockets, ReportSocket } from '../port.ts';

/** These errors count as a lost probe. */
const unreachable: ReadonlySet<string> = new Set(['EHOSTUNREACH', 'ENETUNREACH']);

/** The first source port of the probes, above Linux's range of ephemeral ports. */
function pickFirstPort(): number {
  return randomInt(61_000, 65_000);
}

/** Probes are TCP connection attempts, and reports are UDP datagrams. */
export class NodePeerSockets implements PeerSockets {
  /** The peer addresses and source ports of the probes that are waiting. */
  readonly #waiting = new Set<string>();
  #firstPort = pickFirstPort();

  probe(path: { from: string; to: string }, done: (outcome: ProbeOutcome) => void): () => void {
    // Source ports are reused, because conntrack keeps an unanswered connection attempt for two minutes.
    let localPort = this.#firstPort;
    while (this.#waiting.has(`${path.to}:${localPort}`)) localPort += 1;
    const key = `${path.to}:${localPort}`;
    this.#waiting.add(key);
    // With `localAddress`, a node that has lost its tunnel device sends nothing to its default gateway.
    const socket = createConnection({
      host: path.to,
      port: peerPort,
      localAddress: path.from,
      localPort,
    });
    socket.on('close', () => this.#waiting.delete(key));
    // The DNS server accepts the connection while the peer's nftables table is missing.
    socket.on('connect', () => {
      socket.resetAndDestroy();
      done('answered');
    });
    socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
      if (code === 'EADDRINUSE' || code === 'EADDRNOTAVAIL') this.#firstPort = pickFirstPort();
      if (code === 'ECONNREFUSED' || code === 'ECONNRESET') done('answered');
      else if (!unreachable.has(code)) done('unsent');
    });
    return () => {
      socket.destroy();
    };
  }

  async open(receive: (from: string, bytes: Uint8Array) => void): Promise<ReportSocket> {
    const socket = createSocket('udp4', (message, { address, port }) => {
      if (port === peerPort) receive(address, message);
    });
    // Treat a send error as a lost datagram; the next report repairs it.
    socket.on('error', () => undefined);
    try {
      const bound = once(socket, 'listening');
      socket.bind(peerPort, peerReportAddress);
      await bound;
    } catch (error) {
      socket.close();
      throw netError(error, { kind: 'tcp', host: peerReportAddress, port: peerPort });
    }
    return {
      send: (to, bytes) => {
        socket.send(bytes, peerPort, to);
      },
      [Symbol.dispose]: () => {
        socket.close();
      },
    };
  }
}
