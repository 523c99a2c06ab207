/** The roles of API callers, from least to most privileged. Each role may do all that the roles before it may. */
export const apiRoles = ['monitor', 'read-only', 'operator', 'admin'] as const;

export type ApiRole = (typeof apiRoles)[number];

export function isApiRole(text: string): text is ApiRole {
  return (apiRoles as readonly string[]).includes(text);
}

/** True when a caller with the role `held` may do what needs the role `needed`. */
export function hasRole(held: ApiRole, needed: ApiRole): boolean {
  return apiRoles.indexOf(held) >= apiRoles.indexOf(needed);
}

/**
 * The common name of the remote API's server certificate and of its self-signed client certificates. The server names it as the only
 * issuer that it accepts, so a browser does not offer its user other certificates.
 */
export const apiCommonName = 'shoal-api';
