/** The result of a check. `skipped` means that it could not run on some or all nodes. */
export type DoctorStatus = 'ok' | 'skipped' | 'warn' | 'fail';

export interface DoctorReport {
  /** The worst status of all checks. */
  readonly Status: DoctorStatus;
  /** `node` when only the node that was asked could be checked. */
  readonly Scope: 'cluster' | 'node';
  readonly Nodes: readonly { readonly ID: string; readonly Name: string }[];
  readonly Checks: readonly DoctorCheck[];
}

export interface DoctorCheck {
  readonly Name: string;
  /** What is true when the check passes. */
  readonly Description: string;
  /** The worst status of its findings; `ok` without any. */
  readonly Status: DoctorStatus;
  readonly Findings: readonly DoctorFinding[];
}

export interface DoctorFinding {
  readonly Status: Exclude<DoctorStatus, 'ok'>;
  /** Names of the nodes that have the finding; for a path between nodes, the receivers. Empty for the cluster as a whole. */
  readonly Nodes: readonly string[];
  /** For a path between nodes, the names of the senders. */
  readonly From: readonly string[];
  readonly Message: string;
  /** The suggested remedy, or empty if there is nothing to do. */
  readonly Fix: string;
}
