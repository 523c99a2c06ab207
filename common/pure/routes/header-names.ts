// The names of HTTP headers that both the managers' checks and the proxy must know.

/** The headers that frame a message, or that concern only one connection. */
export const hopByHopHeaders: readonly string[] = [
  'content-length',
  'connection',
  'transfer-encoding',
  'keep-alive',
  'upgrade',
  'te',
  'http2-settings',
  'proxy-connection',
  'proxy-authorization',
];

/** Matches the lower-case name of a forwarding header. CGI-style servers such as PHP read other punctuation in a name like a hyphen. */
export const forwardingName: RegExp = /^(?:forwarded$|x[\W_]forwarded[\W_]|x[\W_]real[\W_]ip$)/;

/** Matches the canonical names of the forwarding headers that describe the request. Login services use others, such as `X-Forwarded-User`. */
export const requestForwarding: RegExp =
  /^(?:forwarded|x-real-ip|x-forwarded-(?:for|host|method|port|prefix|proto|uri))$/;

/** The headers in which login services name a user, or in which applications expect one. A final `*` stands for any rest. */
export const usualIdentityHeaders: readonly string[] = [
  ...['remote', 'x-remote', 'x-auth-request', 'x-authentik', 'x-webauth'].map((one) => `${one}-*`),
  ...['x', 'x-auth', 'x-authenticated', 'x-forwarded', 'x-proxy'].flatMap((prefix) =>
    ['user', 'user-*', 'username', 'email', 'groups', 'roles'].map((one) => `${prefix}-${one}`),
  ),
  'x-forwarded-preferred-username',
  'x-forwarded-access-token',
  'x-vouch-*',
  'gap-auth',
];

/** The form that all spellings of a name share: `Remote_User` becomes `remote-user`. */
export function canonicalHeader(name: string): string {
  return name.toLowerCase().replaceAll(/[^a-z\d]/g, '-');
}
