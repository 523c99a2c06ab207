/** One event, ready to publish. */
export interface EventMessage {
  /** The subject after the version token: `<type>.<action>.<object id>`. */
  readonly topic: string;
  /** The message id. Every manager gives an event the same one. */
  readonly id: string;
  /** The event as JSON. */
  readonly body: string;
}

/** The end of a stream. */
export interface StreamHead {
  /** The sequence number of the last message ever stored; 0 in a new stream. */
  readonly sequence: number;
  /** When that message was stored, in Unix milliseconds on the broker's clock. */
  readonly timeMs: number;
  /** The id of the last event in the stream; empty if the stream holds none. */
  readonly messageId: string;
}

/** A connection to a broker that stores events (JetStream). */
export interface StreamConnection extends AsyncDisposable {
  readonly kind: 'stream';
  head(signal: AbortSignal): Promise<StreamHead>;
  /**
   * Appends `messages` if the stream still ends at `sequence`, and returns the new end. Returns
   * undefined if another publisher wrote first.
   *
   * The stream stores a message only directly after its predecessor. After a conflict or an error it
   * therefore holds a prefix of `messages`, which may be empty.
   */
  append(
    sequence: number,
    messages: readonly EventMessage[],
    signal: AbortSignal,
  ): Promise<number | undefined>;
}

/** A connection to a broker that only forwards events to current subscribers (core NATS). */
export interface CoreConnection extends AsyncDisposable {
  readonly kind: 'core';
  /** Resolves once the server has received `messages`. An empty list checks the connection. */
  publish(messages: readonly EventMessage[], signal: AbortSignal): Promise<void>;
}

/**
 * The message broker that receives the cluster's events. Every call has a deadline, and a failed
 * connection is never reused. Error messages are shown to users and hold no credentials.
 */
export interface EventBroker {
  connect(signal: AbortSignal): Promise<StreamConnection | CoreConnection>;
}
