import type { Problem } from './problems.ts';
import type { ImageNotice, TagNotice } from './updates.ts';

export const notifierTypes = ['json', 'slack', 'ntfy', 'heartbeat', 'email'] as const;

/** `failures` stands for `problems`, `failed-releases` and `failovers`. */
export const notifierEvents = [
  'failures',
  'problems',
  'recoveries',
  'failed-releases',
  'successful-releases',
  'failovers',
  'updates',
] as const;

export type NotifierEvent = (typeof notifierEvents)[number];

/** The body of `POST /shoal/notifiers`. */
export interface NotifierRequest extends NotifierSettings {
  readonly Name: string;
  /** `json`, `slack`, `ntfy`, `heartbeat` or `email`. */
  readonly Type: string;
  readonly URL: string;
}

/** What can be changed. In an update, an absent field keeps its value. */
export interface NotifierSettings {
  readonly URL?: string | undefined;
  /** How long a problem must last, or stay away, before a message says so, such as `30s`. The default is `1m`. */
  readonly Hold?: string | undefined;
  /** The sender's address, which the type `email` needs. */
  readonly From?: string | undefined;
  /** The recipients' addresses, of which the type `email` needs 1 to 20. */
  readonly To?: readonly string[] | undefined;
  /** The kinds of events to send: `failures`, `problems`, `recoveries`, `failed-releases`, `successful-releases`, `failovers` or `updates`. An empty list means all. */
  readonly Events?: readonly string[] | undefined;
  /** Sends only the events of these stacks. A name that ends with `*` is a prefix. An empty list means the whole cluster. */
  readonly Stacks?: readonly string[] | undefined;
}

export interface NewNotifier {
  readonly Name: string;
  /** Present if the notifier is limited to events or stacks. A client of 0.7.0 reads it. */
  readonly IsLimited?: true | undefined;
  /** For the type `json`. No other response contains it. */
  readonly SigningSecret?: string | undefined;
}

/** One entry of `GET /shoal/notifiers`. */
export interface NotifierInfo {
  readonly Name: string;
  readonly Type: string;
  /** The scheme and the host of the URL. */
  readonly Origin: string;
  /** The addresses of the type `email`. */
  readonly From?: string | undefined;
  readonly To?: readonly string[] | undefined;
  readonly HoldSeconds: number;
  /** Each is absent unless the notifier is limited to some. */
  readonly Events?: readonly string[] | undefined;
  readonly Stacks?: readonly string[] | undefined;
  /** Messages that wait for delivery. */
  readonly Queued: number;
  /** Why deliveries fail. Empty if they do not. */
  readonly Error: string;
}

/** The body of a message to a notifier of the type `json`. */
export interface Notification {
  readonly type: 'shoal.changes' | 'shoal.test';
  /** RFC 3339: when the message was queued. */
  readonly timestamp: string;
  readonly data: NotificationData;
}

export interface NotificationData {
  readonly ClusterID: string;
  /** The cluster's name, or else the address of a manager. Absent in a message that was queued before 0.7.0. */
  readonly Cluster?: string;
  readonly Notifier: string;
  /** One line that counts the entries of the message. */
  readonly Title: string;
  /** One line that names the most urgent entry and its stack. Absent in a test, and in a message that was queued before 0.7.0. */
  readonly Headline?: string;
  /** `Flapping` marks a problem that has returned soon after its end. */
  readonly Began: readonly (Problem & { readonly Flapping: boolean })[];
  /** `Cause` is the start of the cause with which the problem began. */
  readonly Ended: readonly Omit<Problem, 'Remedy'>[];
  readonly Releases: readonly ReleaseVerdict[];
  /** Absent unless a recovery has given up writes. */
  readonly Losses?: readonly DataLoss[] | undefined;
  /** Absent unless a standby has taken over from a lost home. */
  readonly Failovers?: readonly VolumeFailover[] | undefined;
  /** Absent unless an update schedule has found an image that it does not apply. */
  readonly Images?: readonly ImageNotice[] | undefined;
  /** Absent unless an update schedule has found a newer tag. */
  readonly Tags?: readonly TagNotice[] | undefined;
  /** Entries that the lists had no room for. */
  readonly Omitted: number;
  /** Announced problems that have not ended. */
  readonly Open: number;
  /** The same without those that another of them has caused. */
  readonly OpenCauses?: number | undefined;
  /** Earlier messages that were given up. If there are any, `Began` lists all open problems. */
  readonly Lost: number;
}

export interface DataLoss {
  /** Empty for the cluster's own state. */
  readonly Volume: string;
  /** The moment whose data is now in use. Absent if that is unknown, or if no data is left. */
  readonly DataFrom?: string | undefined;
  readonly Text: string;
}

export interface VolumeFailover {
  readonly Volume: string;
  /** The name of the volume's home. */
  readonly Node: string;
  readonly Text: string;
}

export interface ReleaseVerdict {
  readonly Stack: string;
  readonly Number: number;
  readonly Succeeded: boolean;
  readonly Text: string;
  /** For a schedule's release: a sentence with the commands that undo it. */
  readonly Undo?: string | undefined;
}
