import { ShoalError } from '../errors.ts';
import type { TemplateBudget } from './budget.ts';
import { builtins } from './builtins.ts';
import { toText } from './byte-string.ts';
import { Evaluator } from './evaluator.ts';
import { tokenize } from './lexer.ts';
import { parse } from './parser.ts';
import type { Statement } from './syntax.ts';
import { TemplateError } from './template-error.ts';
import type { Functions, Value } from './value.ts';

/**
 * A template in the language of Go's `text/template`, without `define`, `template` and `block`. Source and output are byte strings.
 *
 * Both the constructor and `run` throw ShoalError `invalidArgument {line}`.
 */
export class Template {
  readonly #source: string;
  readonly #functions: Functions;
  readonly #statements: readonly Statement[];

  /** @param functions those beside the built-in ones. */
  constructor(source: string, functions: Functions, budget: TemplateBudget) {
    this.#source = source;
    this.#functions = new Map([...builtins, ...functions]);
    const isFunction = (name: string): boolean =>
      name === 'and' || name === 'or' || this.#functions.has(name);
    this.#statements = this.#reporting(() => {
      budget.spendBytes(source.length);
      return parse(tokenize(source, budget), isFunction);
    });
  }

  run(data: Value, budget: TemplateBudget): string {
    return this.#reporting(() =>
      new Evaluator(this.#functions, budget).run(this.#statements, data),
    );
  }

  #reporting<Result>(work: () => Result): Result {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof TemplateError)) throw error;
      const line = this.#source.slice(0, error.offset ?? 0).split('\n').length;
      const reason = toText(error.message.slice(0, 300));
      throw new ShoalError('invalidArgument', `template: line ${line}: ${reason}`, {
        fields: { line },
        cause: error,
      });
    }
  }
}
