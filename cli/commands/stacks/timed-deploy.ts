// Connects a deploy's questions and images to its `PhaseTimer`.
import type { CommandContext } from '../context.ts';
import { PhaseTimer } from '../phase-timer.ts';
import { ProjectImages } from './images.ts';

export type TimedContext = CommandContext & { readonly timer: PhaseTimer };

export function withTimer(context: CommandContext): TimedContext {
  const timer = new PhaseTimer(context.clock, context.startedAtMs);
  const readLine = async (signal: AbortSignal): Promise<string> => {
    using _ = timer.during('questions');
    return await context.readLine(signal);
  };
  return { ...context, timer, readLine };
}

export class TimedImages extends ProjectImages {
  readonly #timer: PhaseTimer;

  constructor(parts: ConstructorParameters<typeof ProjectImages>[0] & { context: TimedContext }) {
    super(parts);
    this.#timer = parts.context.timer;
  }

  override async build(signal: AbortSignal): Promise<void> {
    using _ = this.#timer.during('build');
    await super.build(signal);
  }

  /** Without a build, it only records the tags. */
  override async push(signal: AbortSignal): Promise<void> {
    using _ = this.#timer.has('build') ? this.#timer.during('push') : undefined;
    await super.push(signal);
  }
}
