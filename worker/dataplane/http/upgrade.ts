const protocolList = /^[\w.+/-]+(?:[ \t]*,[ \t]*[\w.+/-]+)*$/;
const carriesHttp = /(?:^|[\s,])(?:h2c?|http|tls)(?![a-z\d])/i;

/**
 * True when the proxy opens a tunnel for the protocols of an `Upgrade` header. It opens none for another version of HTTP, because the requests
 * in that tunnel would bypass the routes and carry the client's own forwarding headers.
 */
export function canTunnel(protocols: string): boolean {
  return protocolList.test(protocols) && !carriesHttp.test(protocols);
}
