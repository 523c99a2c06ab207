// The limits that several files of this folder use.

/** Endpoints that the proxy tries for one connection. */
export const maxProxyDialAttempts = 8;
/** Daemon requests in flight to the proxy process. */
export const maxProxyRequests = 256;
/** Tasks whose connections a daemon drains concurrently. */
export const maxProxyDrains = 10_000;
/** Concurrent client connections to the HTTP and HTTPS ports. Further connections are closed. */
export const maxHttpConnections = 50_000;
/** Timeout for a TLS handshake, for the first request of a connection, and for the rest of any request's headers. */
export const httpHeadMs = 10_000;
/** Idle timeout of a client's connection between requests, and of an HTTP/2 connection to a task. */
export const httpKeepAliveMs = 75_000;
/** Timeout for a client that neither continues its request body, nor reads the response, nor closes a finished connection. */
export const httpStallMs = 60_000;
