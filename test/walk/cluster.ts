import type { StruckFault } from './faults.ts';
import type { WalkFault } from './plan.ts';

/** A release and its rollback each have ten minutes, and a worker may take twelve to stop. */
export const releaseMs: number = 35 * 60_000;

export interface Session {
  /** The text of `compose.yaml` in the working directory. */
  readonly file?: string;
  /** The texts of the directory's other files, by their relative paths. */
  readonly files?: Readonly<Record<string, string>>;
  /** Gets what the command has printed before a question. True answers yes. */
  readonly answer?: (printed: string) => boolean;
  /** Gets the output as it appears. */
  readonly shown?: (printed: string) => void;
  readonly vanishesAfter?: number | undefined;
}

export interface Outcome {
  /** Undefined if the client has vanished. */
  readonly code: number | undefined;
  readonly text: string;
  /** It was still waiting after `releaseMs`. */
  readonly isStuck?: boolean;
}

export interface Page {
  readonly status: number;
  /** `version 3`, or why the site fails. */
  readonly body: string;
}

/** A database's answer to a write. Only `rows` decides whether data is lost; the rest explains it. */
export interface Receipt {
  /** The rows that it had before. */
  readonly rows: readonly number[];
  readonly node: string;
  /** Empty if the data lies in the container. */
  readonly volume: string;
  readonly image: string;
  /** The container's id. */
  readonly container: string;
}

/** What the user of a walk can do and see. */
export interface WalkCluster {
  readonly nodeNames: readonly string[];
  /** A location for backups. */
  readonly repository: string;
  nowMs(): number;
  sleep(durationMs: number): Promise<void>;
  /** Runs `job` beside the walk. */
  spawn(name: string, job: () => Promise<void>): void;
  /** Runs `shoal` on a terminal. */
  shoal(words: readonly string[], session?: Session): Promise<Outcome>;
  /** The JSON of an API route; undefined unless a manager answers with 200. */
  get(path: string): Promise<ReturnType<JSON['parse']>>;
  /** Requests the stack's site from outside; undefined without a response. */
  visit(stack: string): Promise<Page | undefined>;
  /** Inserts a row through the published port; undefined if that is not acknowledged. */
  insert(stack: string, row: number): Promise<Receipt | undefined>;
  strike(fault: WalkFault): void;
  /** True if calls are slow or break at random, also without a fault. */
  readonly isNoisy?: boolean;
  /** The faults that have been active at any time since then. */
  faultsSince(sinceMs: number): readonly StruckFault[];
  /** True if a fault has stopped a job of the stack, or the database under it, since then. */
  hasFaultCutJob?(stack: string, sinceMs: number): boolean;
  /** Ends the faults. Slowness that lasts ends only with `isTotal`. */
  heal(how?: { readonly isTotal: boolean }): void;
  /** The containers and volumes that are on the nodes. */
  leftovers(): Promise<readonly string[]>;
  /** Runs `docker rm` on a node. */
  removeContainer?(node: string, id: string): void;
  /** Reports a violation. The walk goes on if that invariant and cause are a known failure. */
  fail(invariant: string, cause: string, detail: string): void;
  /** Names a rare event that the walk has reached. */
  reached(event: string): void;
  /** Adds one to a figure of the final report. */
  count(name: string): void;
}
