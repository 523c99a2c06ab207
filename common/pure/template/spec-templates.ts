import { isShoalError, ShoalError } from '../errors.ts';
import { expandBasic, maxTemplateSpecBytes } from './basic-template.ts';
import { TemplateBudget } from './budget.ts';
import { fromText, toText } from './byte-string.ts';
import {
  taskContext,
  taskFunctions,
  type TemplateNode,
  type TemplateTask,
} from './task-context.ts';
import { Template } from './template.ts';
import type { Value } from './value.ts';

/** Evaluation steps of all templates in one task's container spec. */
const maxTemplateSpecSteps = 100_000;

/** The parts of a container spec that may hold templates. */
export type TemplatePlace = 'env' | 'hostname' | 'mounts';

interface TemplatedSpec {
  readonly hostname: string;
  readonly env: readonly string[];
  readonly mounts: readonly {
    readonly source: string;
    readonly target: string;
    readonly volumeLabels: ReadonlyMap<string, string>;
    readonly volumeDriverOptions: ReadonlyMap<string, string>;
  }[];
}

/** Expands the templates in the container spec of one task. They share one budget. */
export class SpecTemplates {
  readonly #context: Value;
  readonly #budget: TemplateBudget;

  constructor(task: TemplateTask, node: TemplateNode, steps: number = maxTemplateSpecSteps) {
    this.#budget = new TemplateBudget({ steps, outputBytes: maxTemplateSpecBytes });
    this.#context = taskContext(task, node);
  }

  /** True once a template has exceeded the budget: all further ones fail. */
  get isSpent(): boolean {
    return this.#budget.isSpent;
  }

  /** Expands one template of the container spec. @throws ShoalError `invalidArgument` */
  expand(text: string, place: TemplatePlace): string {
    if (!text.includes('{{')) return text;
    try {
      const template = new Template(fromText(text), taskFunctions, this.#budget);
      return toText(template.run(this.#context, this.#budget));
    } catch (error) {
      if (!isShoalError(error)) throw error;
      const basic = this.#budget.isSpent ? undefined : this.expandBasic(text);
      if (basic !== undefined && this.#budget.takes(basic.length)) return basic;
      const shown = JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}...` : text);
      const message = `expanding ${place} failed: ${shown}: ${error.message}`;
      throw new ShoalError('invalidArgument', message, { cause: error });
    }
  }

  /** Expands `text` if it is a basic template, without charging the budget. */
  expandBasic(text: string): string | undefined {
    return expandBasic(text, this.#context);
  }
}

/** Every template in a container spec. */
export function templatesOf(
  container: TemplatedSpec | undefined,
): readonly (readonly [text: string, place: TemplatePlace])[] {
  if (container === undefined) return [];
  const mounts = container.mounts.flatMap((mount) => [
    mount.source,
    mount.target,
    ...mount.volumeLabels.values(),
    ...mount.volumeDriverOptions.values(),
  ]);
  const among = (texts: readonly string[], place: TemplatePlace): [string, TemplatePlace][] =>
    texts.filter((text) => text.includes('{{')).map((text) => [text, place]);
  return [
    ...among(container.env, 'env'),
    ...among(mounts, 'mounts'),
    ...among([container.hostname], 'hostname'),
  ];
}
