import type { HostVolume } from './volume-host.ts';

/** The bytes between the two ends of one pass. Both methods throw once the move's stream has failed. */
export interface CopyLink {
  /** Returns the next bytes, in chunks of any size, or undefined once the other end has finished the pass. One read at a time. */
  read(): Promise<Uint8Array | undefined>;
  /** Waits while the other end does not read. One write at a time. */
  write(bytes: Uint8Array): Promise<void>;
}

/** What both ends know of a pass. */
export interface CopyPass {
  /** Tasks may write to the source, so files that change or vanish are no error. */
  readonly isLive: boolean;
  /** The destination has content of unknown age, so every file is compared by content. */
  readonly comparesAll: boolean;
}

export interface SendPass extends CopyPass {
  /** The wall time at which this sender's previous pass began. Files with a later ctime are compared by content. */
  readonly changedSinceMs: number | undefined;
}

/** Sends one volume to one destination, pass after pass. */
export interface VolumeSender {
  send(pass: SendPass, link: CopyLink, signal: AbortSignal): Promise<void>;
}

/** Copies a volume's directory between nodes. Methods throw `ShoalError`s with a message for users, and leave no process behind. */
export interface VolumeCopier {
  /** @throws ShoalError `failedPrecondition` that names the package to install */
  check(signal: AbortSignal): Promise<void>;
  sender(volume: HostVolume): VolumeSender;
  /** Makes the directory equal to the sender's. The caller flushes it. @throws ShoalError `diskFull` among others */
  receive(volume: HostVolume, pass: CopyPass, link: CopyLink, signal: AbortSignal): Promise<void>;
}
