import type { TemplateBudget } from './budget.ts';
import { formatValue } from './format-value.ts';
import type { Command, Control, Operand, Pipeline, Statement } from './syntax.ts';
import { TemplateError } from './template-error.ts';
import { isFields, isList, isNil, isTrue, typeName } from './value.ts';
import type { Functions, TemplateFunction, Value } from './value.ts';

/** How a list of statements ended. */
type Flow = 'next' | 'break' | 'continue';

/** The arguments of a command: its operands, then the result of the command before it in the pipeline. */
interface Arguments {
  readonly dot: Value;
  readonly operands: readonly Operand[];
  readonly piped: readonly Value[];
}

/** Runs a syntax tree once. */
export class Evaluator {
  readonly #functions: Functions;
  readonly #budget: TemplateBudget;
  readonly #variables = new Map<number, Value>();
  #output = '';
  /** Where in the source the evaluator is, for errors. */
  #offset = 0;

  constructor(functions: Functions, budget: TemplateBudget) {
    this.#functions = functions;
    this.#budget = budget;
  }

  /** Runs a template and returns its output as a byte string. @throws TemplateError */
  run(statements: readonly Statement[], data: Value): string {
    this.#variables.set(0, data);
    try {
      this.#list(statements, data);
    } catch (error) {
      if (!(error instanceof TemplateError)) throw error;
      throw new TemplateError(error.message, this.#offset);
    }
    return this.#output;
  }

  #list(statements: readonly Statement[], dot: Value): Flow {
    for (const statement of statements) {
      this.#offset = statement.offset;
      this.#budget.spend(1);
      const flow = this.#statement(statement, dot);
      if (flow !== 'next') return flow;
    }
    return 'next';
  }

  #statement(statement: Statement, dot: Value): Flow {
    switch (statement.kind) {
      case 'text':
        return this.#write(statement.text);
      case 'action': {
        const value = this.#pipeline(statement.pipeline, dot);
        if (statement.pipeline.slots.length > 0) return 'next';
        return this.#write(value === undefined ? '<no value>' : formatValue(value));
      }
      case 'if':
      case 'with': {
        const value = this.#pipeline(statement.pipeline, dot);
        if (!isTrue(value)) return this.#list(statement.otherwise, dot);
        return this.#list(statement.body, statement.kind === 'with' ? value : dot);
      }
      case 'range':
        return this.#range(statement, dot);
      case 'break':
      case 'continue':
        return statement.kind;
    }
  }

  #write(bytes: string): Flow {
    this.#budget.write(bytes.length);
    this.#output += bytes;
    return 'next';
  }

  #range({ pipeline, body, otherwise }: Control, dot: Value): Flow {
    const value = this.#pipeline(pipeline, dot);
    const [elementSlot, keySlot] = pipeline.slots.toReversed();
    if (typeof value === 'bigint' && keySlot !== undefined)
      throw new TemplateError("can't use an int to iterate over more than one variable");
    let isEmpty = true;
    for (const [key, element] of entriesOf(value)) {
      isEmpty = false;
      this.#budget.spend(1);
      if (keySlot !== undefined) this.#variables.set(keySlot, key);
      if (elementSlot !== undefined) this.#variables.set(elementSlot, element);
      if (this.#list(body, element) === 'break') break;
    }
    return isEmpty ? this.#list(otherwise, dot) : 'next';
  }

  #pipeline({ slots, commands }: Pipeline, dot: Value): Value {
    let piped: readonly Value[] = [];
    for (const command of commands) piped = [this.#command(command, dot, piped)];
    for (const slot of slots) this.#variables.set(slot, piped[0]);
    return piped[0];
  }

  #command({ head, args }: Command, dot: Value, piped: readonly Value[]): Value {
    if (head.term.kind === 'constant' && head.term.value === null)
      throw new TemplateError('nil is not a command');
    return this.#operand(head, { dot, operands: args, piped });
  }

  /** Evaluates an operand. Only the last field of a chain gets the arguments. */
  #operand(operand: Operand, args: Arguments): Value {
    const { fields, offset } = operand;
    this.#budget.spend(1 + fields.length);
    const none = { dot: args.dot, operands: [], piped: [] };
    this.#offset = offset;
    let value = this.#term(operand, fields.length === 0 ? args : none);
    for (const [index, name] of fields.entries())
      value = this.#field(value, name, index === fields.length - 1 ? args : none);
    return value;
  }

  #term({ term }: Operand, args: Arguments): Value {
    if (term.kind === 'function') {
      const found = this.#functions.get(term.name);
      return found === undefined
        ? this.#logic(term.name, args)
        : this.#call(term.name, found, args);
    }
    if (count(args) > 0) throw new TemplateError("can't give argument to non-function");
    if (term.kind === 'constant') return term.value;
    if (term.kind === 'variable') return this.#variables.get(term.slot);
    return term.kind === 'dot' ? args.dot : this.#pipeline(term.pipeline, args.dot);
  }

  #field(owner: Value, name: string, args: Arguments): Value {
    if (isNil(owner)) return undefined;
    if (isFields(owner)) {
      const method = owner.methods?.get(name);
      if (method !== undefined) return this.#call(name, method, args);
      if (owner.entries.has(name) || owner.kind === 'json') {
        if (count(args) > 0) throw new TemplateError(`${name} is not a method but has arguments`);
        return owner.entries.get(name);
      }
      if (owner.kind === 'map') throw new TemplateError(`map has no entry for key "${name}"`);
    }
    const hasFields = isFields(owner);
    const known = hasFields ? `, which has ${[...owner.entries.keys()].join(', ')}` : '';
    throw new TemplateError(`can't evaluate field ${name} in type ${typeName(owner)}${known}`);
  }

  /** `and` and `or` evaluate no argument after the one that decides. */
  #logic(name: string, args: Arguments): Value {
    checkArity(name, [1, Infinity], count(args));
    let value: Value;
    for (const operand of args.operands) {
      value = this.#argument(operand, args.dot);
      if (isTrue(value) === (name === 'or')) return value;
    }
    return args.piped.length > 0 ? args.piped[0] : value;
  }

  #call(name: string, { arity, steps, call }: TemplateFunction, args: Arguments): Value {
    const offset = this.#offset;
    checkArity(name, arity, count(args));
    const values = [...args.operands.map((each) => this.#argument(each, args.dot)), ...args.piped];
    this.#offset = offset;
    for (const value of values) this.#spendOn(value);
    this.#budget.spend(steps?.(values) ?? 0);
    let result: Value;
    try {
      result = call(values);
    } catch (error) {
      if (!(error instanceof TemplateError)) throw error;
      throw new TemplateError(`error calling ${name}: ${error.message}`);
    }
    this.#spendOn(result);
    return result;
  }

  #argument(operand: Operand, dot: Value): Value {
    return this.#operand(operand, { dot, operands: [], piped: [] });
  }

  #spendOn(value: Value): void {
    if (typeof value === 'string' || isList(value)) this.#budget.spendBytes(value.length);
  }
}

function count({ operands, piped }: Arguments): number {
  return operands.length + piped.length;
}

function checkArity(name: string, [min, max]: TemplateFunction['arity'], given: number): void {
  if (given >= min && given <= max) return;
  const wanted = min === max ? min : given < min ? `at least ${min}` : `at most ${max}`;
  throw new TemplateError(`wrong number of args for ${name}: want ${wanted} got ${given}`);
}

function* entriesOf(value: Value): Generator<readonly [key: Value, element: Value]> {
  if (typeof value === 'bigint') {
    for (let index = 0n; index < value; index += 1n) yield [index, index];
  } else if (isList(value)) {
    for (const [index, element] of value.entries()) yield [BigInt(index), element];
  } else if (isFields(value) && value.kind !== 'struct') {
    yield* value.entries;
  } else if (!isNil(value)) {
    throw new TemplateError(`range can't iterate over a value of type ${typeName(value)}`);
  }
}
