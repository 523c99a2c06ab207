import type { VolumeCopyInfo } from './volumes.ts';

export interface VolumeProblem {
  readonly Kind:
    | 'home-unavailable'
    | 'needs-adoption'
    | 'vanished'
    | 'waiting'
    | 'unprotected'
    | 'diverged'
    | 'operation-failed'
    | 'backup-damaged'
    | 'backup-unverified'
    | 'backup-failed'
    | 'backup-log-behind'
    | 'backup-overdue';
  /** The volume's name or the host path. Empty if the problem is not about one volume. */
  readonly Volume: string;
  /** The names of the services that are affected. */
  readonly Services: readonly string[];
  /** What is wrong. It names the volume. */
  readonly Message: string;
  /** The ways out, with their commands. */
  readonly Remedy: string;
  /** For `needs-adoption` and `diverged`: the copies to choose from, with their sizes. */
  readonly Copies?: readonly VolumeCopyInfo[] | undefined;
}
