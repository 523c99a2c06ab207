interface ExpirySettings {
  readonly nodeCertExpiryNs: number;
  readonly longNodeCertExpiryMs: number;
}

/** The lifetime of node certificates that a cluster's spec asks for. */
export function certificateValidityMs(spec: ExpirySettings): number {
  return spec.longNodeCertExpiryMs || Math.floor(spec.nodeCertExpiryNs / 1e6);
}

/** Certificates start this much in the past, so that a clock that is a little behind accepts them. */
export const certificateBackdateMs = 3_600_000;

/** The start of 2000. A clock that shows less is certainly wrong. */
export const earliestTimeMs = 946_684_800_000;
