/**
 * The kinds of problems, with their severity. `critical` means that a service or the cluster does not
 * work now. Lists are sorted by severity and then in this order.
 */
export const problemKinds = {
  'no-leader': 'critical',
  'node-error': 'critical',
  'node-not-encrypting': 'critical',
  'node-disputed': 'critical',
  'restore-unfinished': 'critical',
  'volume-home-unavailable': 'critical',
  'volume-vanished': 'critical',
  'volume-needs-adoption': 'critical',
  'volume-waiting': 'critical',
  'volume-writes-held': 'critical',
  'volume-read-only': 'critical',
  'standby-differs': 'critical',
  'container-frozen': 'critical',
  'image-missing': 'critical',
  'address-failing': 'critical',
  'service-down': 'critical',
  'route-failing': 'critical',
  'backup-damaged': 'critical',
  'backup-log-behind': 'critical',
  'clock-wrong': 'warning',
  'quorum-at-risk': 'warning',
  'memory-pressure': 'warning',
  'node-impaired': 'warning',
  'node-down': 'warning',
  'node-recovering': 'warning',
  'node-draining': 'warning',
  'node-cloned': 'warning',
  'node-unreachable': 'warning',
  'path-mtu': 'warning',
  'node-warning': 'warning',
  'address-at-risk': 'warning',
  'reboot-unfinished': 'warning',
  'encryption-stuck': 'warning',
  'encryption-switch-failed': 'warning',
  'allocation-failed': 'warning',
  'group-split': 'warning',
  'service-degraded': 'warning',
  'service-crashing': 'warning',
  'out-of-memory': 'warning',
  'clients-refused': 'warning',
  'scale-at-maximum': 'warning',
  'drain-blocked': 'warning',
  'global-service-empty': 'warning',
  'release-failed': 'warning',
  'release-stuck': 'warning',
  'operation-waiting': 'warning',
  'command-unfinished': 'warning',
  'checkpoint-large': 'warning',
  'preview-stuck': 'warning',
  'image-updates-failing': 'warning',
  'rollback-image-missing': 'warning',
  'files-missing': 'warning',
  'files-conflict': 'warning',
  'job-failed': 'warning',
  'job-undone': 'warning',
  'job-stuck': 'warning',
  'update-paused': 'warning',
  'update-held': 'warning',
  'update-slow': 'warning',
  'update-rolled-back': 'warning',
  'label-dormant': 'warning',
  'route-certificate': 'warning',
  'node-certificate': 'warning',
  'root-expiring': 'warning',
  'network-nearly-full': 'warning',
  'standby-failing': 'warning',
  'standby-behind': 'warning',
  'standby-unfit': 'warning',
  'standby-missing': 'warning',
  'next-kernel-lacks-drbd': 'warning',
  'volume-nearly-full': 'warning',
  'volume-operation-failed': 'warning',
  'volume-diverged': 'warning',
  'volume-unprotected': 'warning',
  'volume-anonymous': 'warning',
  'backup-failed': 'warning',
  'backup-overdue': 'warning',
  'backup-unverified': 'warning',
  'notify-failed': 'warning',
  'drained-node-down': 'warning',
  maintenance: 'warning',
} as const;

export type ProblemKind = keyof typeof problemKinds;

/** The causes that are listed only while they have effects, and that an effect outlives if it has another cause. */
export const transitionKinds: ReadonlySet<string> = new Set(['node-recovering', 'node-draining']);

/** The problems that report an event, and last for a fixed time. Notifiers send them without a hold time, and people get no message about their end. */
export const eventKinds: ReadonlySet<string> = new Set(['out-of-memory']);

/** The object that has a problem. */
export interface ProblemSubject {
  readonly Type: 'cluster' | 'node' | 'service' | 'stack' | 'network' | 'volume' | 'domain';
  /** The name, for a stack, a volume or a domain. Empty for the cluster. */
  readonly ID: string;
  /** Empty for the cluster. */
  readonly Name: string;
}

/** One entry of `GET /shoal/problems`. A subject has at most one problem of each kind. */
export interface Problem {
  /** The same on every manager, for as long as the problem lasts. */
  readonly ID: string;
  /** The problem's stable code. Later releases add kinds. */
  readonly Kind: ProblemKind;
  readonly Severity: 'critical' | 'warning';
  readonly Subject: ProblemSubject;
  /** What is wrong and why. It names the subject. */
  readonly Cause: string;
  /** The part of `Cause` that quotes a health check, a backup command or a load command. The role `monitor` gets only the words before the output, and notifications lack the field. */
  readonly Output?: string | undefined;
  /** RFC 3339. If the store does not record the start, this is when the manager first saw the problem. */
  readonly Since: string;
  /** What to do, with its commands. May be empty. */
  readonly Remedy: string;
  /** The single warnings of a `node-warning` that a manager lists. */
  readonly Warnings?: readonly string[] | undefined;
  /** The ID of the problem that causes this one. That problem may have a cause too. */
  readonly CausedBy?: string | undefined;
  /** True for a reboot or an upgrade that goes to plan, and for its effects. They need no action, whatever their severity. */
  readonly Maintenance?: boolean | undefined;
}

/** The inverse of `problemId`. */
export function parseProblemId(id: string, Name: string): Pick<Problem, 'Kind' | 'Subject'> {
  const [Kind, Type, ...rest] = id.split('/') as [ProblemKind, ProblemSubject['Type'], ...string[]];
  return { Kind, Subject: { Type, ID: rest.join('/'), Name } };
}

export function problemId(kind: ProblemKind, { Type, ID }: ProblemSubject): string {
  return `${kind}/${Type}/${ID}`;
}
