import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { netError } from '../../../common/platform/net.ts';
import { peerPort, peerReportAddress } from '../../../common/pure/data-plane.ts';
import type { ProbeOutcome } from '../../dataplane/liveness/peer-detector.ts';
import type { PeerSockets, ReportSocket } from '../port.ts';

/** These errors count as a lost probe. */
const unreachable: ReadonlySet<string> = new Set(['EHOSTUNREACH', 'ENETUNREACH']);

/** Probes are TCP connection attempts, and reports are UDP datagrams. */
export class NodePeerSockets implements PeerSockets {
  probe(path: { from: string; to: string }, done: (outcome: ProbeOutcome) => void): () => void {
    // With `localAddress`, a node that has lost its tunnel device sends nothing to its default gateway.
    const socket = createConnection({ host: path.to, port: peerPort, localAddress: path.from });
    // The DNS server accepts the connection while the peer's nftables table is missing.
    socket.once('connect', () => {
      socket.resetAndDestroy();
      done('answered');
    });
    socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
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
