import { once } from 'node:events';
import type { SecureContext, TLSSocket } from 'node:tls';
import {
  keepAliveMs,
  listenBacklog,
  netError,
  SocketStream,
  tcpAddress,
} from '../../../../common/platform/net.ts';
import type { Log } from '../../../../common/ports/log.ts';
import type { Address } from '../../../../common/ports/net.ts';
import type { ConnectionHost } from '../../http/platform.ts';
import type { BoundSocket } from '../../port-listener.ts';
import { Http2ClientConnection } from './http2-client-connection.ts';
import { alpnProtocols, SecureContexts } from './secure-contexts.ts';
import { httpHeadMs, maxHttpConnections } from '../../limits.ts';

/**
 * Listens for HTTPS. The server name picks the certificate, and ALPN picks HTTP/2 or HTTP/1.1. There is no default certificate, so a client
 * without a known name learns nothing about the others.
 *
 * @throws ShoalError `unavailable` when the port cannot be bound.
 */
export async function listenTls(
  address: Address & { kind: 'tcp' },
  host: ConnectionHost,
  log: Log,
): Promise<BoundSocket> {
  const contexts = new SecureContexts(log);
  const contextFor = (name: string): SecureContext | undefined => {
    const certificate = host.certificateFor(name.toLowerCase());
    return certificate === undefined ? undefined : contexts.of(certificate);
  };
  const server = process.getBuiltinModule('node:tls').createServer({
    ALPNProtocols: alpnProtocols,
    SNICallback: (name, done) => {
      done(null, contextFor(name));
    },
    handshakeTimeout: httpHeadMs,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: keepAliveMs,
  });
  // This also bounds the connections that are still in their handshake.
  server.maxConnections = maxHttpConnections;
  server.on('secureConnection', (socket) => {
    serve(socket, address.port, host);
  });
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  const only = address.host === '' ? {} : { host: address.host };
  server.listen({ ...only, port: address.port, backlog: listenBacklog });
  try {
    await once(server, 'listening');
  } catch (error) {
    throw netError(error, address);
  }
  // A failed accept (no file descriptors left) drops only that connection.
  server.on('error', () => undefined);
  return {
    close: () => {
      server.close();
    },
  };
}

function serve(socket: TLSSocket, port: number, host: ConnectionHost): void {
  const remote = tcpAddress({ address: socket.remoteAddress?.split('%')[0] });
  const serverName = typeof socket.servername === 'string' ? socket.servername.toLowerCase() : '';
  const peer = { address: remote.host, port, serverName };
  // Each renegotiation would cost the proxy a handshake.
  socket.disableRenegotiation();
  socket.on('error', () => socket.destroy());
  if (socket.alpnProtocol === 'h2') {
    new Http2ClientConnection(host, socket, peer);
    return;
  }
  socket.allowHalfOpen = true;
  host.serveHttp1(new SocketStream(socket, remote), peer);
}
