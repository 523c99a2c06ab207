// The user's record of commands.
import type { Outcome } from './cluster.ts';
import type { Defect } from './project.ts';

export interface Command {
  readonly words: readonly string[];
  readonly stack: string;
  /** An update gets it once it has written a bad image. */
  defect: Defect | undefined;
  /** The value of `x-shoal.updates` in its Compose file. */
  readonly updates?: string;
  readonly beganMs: number;
  endedMs?: number;
  /** When the cluster was next at rest. Infinity until then. */
  overMs: number;
  /** What it has printed so far. */
  text: string;
  isDeclined: boolean;
  outcome?: Outcome;
}

export const results = [
  'took effect',
  'failed',
  'refused',
  'declined',
  'vanished',
  'idle',
] as const;

/** What has become of a step, by its last command. A bad version that is rolled back has had its effect. */
export function resultOf(command: Command | undefined): (typeof results)[number] {
  if (command?.outcome === undefined) return 'idle';
  const { code, text } = command.outcome;
  if (code === undefined) return 'vanished';
  if (code === 0) return /is up to date|nothing to|already/i.test(text) ? 'idle' : 'took effect';
  if (command.isDeclined) return 'declined';
  if (!/^release \d+ of|^the .* failed/m.test(text)) return 'refused';
  return command.defect === undefined ? 'failed' : 'took effect';
}

/** True if a release did not begin, for a reason that passes by itself. */
export function isRefusedForNow({ code, text }: Outcome): boolean {
  const passing =
    /^(?:Error response.*connection (?:to the engine broke|was lost)|no manager answers|cannot take a checkpoint.* is being moved)/m;
  return code === 1 && passing.test(text) && !/^release \d+ of/m.test(text);
}
