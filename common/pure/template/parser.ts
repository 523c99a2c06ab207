import type { Token } from './lexer.ts';
import { readNumber, readQuoted } from './literal.ts';
import type { Command, Control, Operand, Pipeline, Statement, Term } from './syntax.ts';
import { TemplateError } from './template-error.ts';

/**
 * Nesting of `if`, `with`, `range` and parentheses in a template. Each `else if` adds a level.
 */
const maxTemplateDepth = 200;

const constants: ReadonlyMap<string, boolean | null> = new Map([
  ['true', true],
  ['false', false],
  ['nil', null],
]);

/** Builds the syntax tree. @throws TemplateError */
export function parse(
  tokens: readonly Token[],
  isFunction: (name: string) => boolean,
): readonly Statement[] {
  return new Parser(tokens, isFunction).template();
}

class Parser {
  readonly #tokens: readonly Token[];
  readonly #isFunction: (name: string) => boolean;
  /** The slots of the variables in scope, innermost scope last. */
  readonly #scopes = [new Map([['$', 0]])];
  #slots = 1;
  #at = 0;
  #depth = 0;
  #loops = 0;

  constructor(tokens: readonly Token[], isFunction: (name: string) => boolean) {
    this.#tokens = tokens;
    this.#isFunction = isFunction;
  }

  template(): readonly Statement[] {
    const statements = this.#list();
    if (this.#peek().kind !== 'eof') this.#fail(`unexpected {{${this.#peek().text}}}`);
    return statements;
  }

  /**
   * Parses statements up to the end of the source, or up to the keyword of `{{end}}` or `{{else}}`.
   */
  #list(): readonly Statement[] {
    const statements: Statement[] = [];
    this.#scopes.push(new Map());
    while (this.#peek().kind !== 'eof') {
      const { kind, text, offset } = this.#next();
      if (kind === 'text') statements.push({ kind, text, offset });
      else if (this.#sees('end') || this.#sees('else')) break;
      else statements.push(this.#action());
    }
    this.#scopes.pop();
    return statements;
  }

  #action(): Statement {
    const { text, offset } = this.#peek();
    if (text === 'if' || text === 'with' || text === 'range') return this.#control(text);
    if (text === 'define' || text === 'template' || text === 'block')
      this.#fail(`{{${text}}} is not supported`);
    if (text !== 'break' && text !== 'continue')
      return { kind: 'action', pipeline: this.#pipeline('command', '}}'), offset };
    if (this.#loops === 0) this.#fail(`{{${text}}} outside {{range}}`);
    this.#next();
    this.#expect('}}', text);
    return { kind: text, offset };
  }

  #control(kind: Control['kind']): Control {
    const { offset } = this.#next();
    return this.#nested(() => {
      this.#scopes.push(new Map());
      const pipeline = this.#pipeline(kind, '}}');
      this.#loops += Number(kind === 'range');
      const body = this.#list();
      this.#loops -= Number(kind === 'range');
      const otherwise = this.#otherwise(kind);
      this.#scopes.pop();
      return { kind, pipeline, body, otherwise, offset };
    });
  }

  /** Reads the `{{else}}` part, if there is one, and the `{{end}}`. */
  #otherwise(kind: Control['kind']): readonly Statement[] {
    let statements: readonly Statement[] = [];
    if (this.#take('else')) {
      // `{{else if}}` and `{{else with}}` share the `{{end}}` of the chain.
      if (kind !== 'range' && this.#sees(kind)) return [this.#control(kind)];
      this.#expect('}}', 'else');
      statements = this.#list();
    }
    if (this.#peek().kind === 'eof') this.#fail('unexpected EOF');
    this.#expect('end', kind);
    this.#expect('}}', 'end');
    return statements;
  }

  #pipeline(context: string, close: string): Pipeline {
    const names = this.#variableNames(context);
    const declares = names.length > 0 && this.#next().text === ':=';
    const commands: Command[] = [];
    while (!this.#sees(close)) {
      const command = this.#command();
      const { term, fields } = command.head;
      const isData = term.kind === 'constant' || (term.kind === 'dot' && fields.length === 0);
      if (isData && commands.length > 0)
        this.#fail(`non executable command in pipeline stage ${commands.length + 1}`);
      commands.push(command);
      if (!this.#take('|')) break;
    }
    if (commands.length === 0) this.#fail(`missing value for ${context}`);
    this.#expect(close, context);
    const slots = names.map((name) => (declares ? this.#declare(name) : this.#slotOf(name)));
    return { slots, commands };
  }

  /** Reads the variables before `:=` or `=`, if the pipeline begins so. */
  #variableNames(context: string): readonly string[] {
    if (this.#peek().kind !== 'variable' || ![':=', '=', ','].includes(this.#peek(1).text))
      return [];
    const names = [this.#next().text];
    if (context === 'range' && this.#take(',')) {
      if (this.#peek().kind !== 'variable') this.#fail('range can only initialize variables');
      names.push(this.#next().text);
    }
    if (this.#sees(',')) this.#fail(`too many declarations in ${context}`);
    if (!this.#sees(':=') && !this.#sees('=')) this.#unexpected(context);
    return names;
  }

  #command(): Command {
    const head = this.#operand();
    const args: Operand[] = [];
    while (!this.#sees('|') && !this.#sees(')') && !this.#sees('}}')) {
      if (!this.#peek().isSpaced) this.#unexpected('operand');
      args.push(this.#operand());
    }
    return { head, args };
  }

  #operand(): Operand {
    const { kind, text, offset } = this.#peek();
    const term = this.#term();
    const fields = kind === 'field' && text !== '.' ? [text.slice(1)] : [];
    while (this.#peek().kind === 'field' && !this.#peek().isSpaced) {
      if (term.kind === 'constant' || text === '.' || this.#sees('.')) this.#unexpected('operand');
      fields.push(this.#next().text.slice(1));
    }
    return { term, fields, offset };
  }

  #term(): Term {
    if (this.#take('(')) {
      const pipeline = this.#nested(() => this.#pipeline('parenthesized pipeline', ')'));
      return { kind: 'pipeline', pipeline };
    }
    const term = this.#termOf(this.#peek());
    this.#next();
    return term;
  }

  #termOf({ kind, text }: Token): Term {
    if (kind === 'field') return { kind: 'dot' };
    if (kind === 'variable') return { kind, slot: this.#slotOf(text) };
    if (kind === 'word') {
      if (constants.has(text)) return { kind: 'constant', value: constants.get(text) };
      if (!this.#isFunction(text)) this.#fail(`function "${shown(text)}" not defined`);
      return { kind: 'function', name: text };
    }
    if (kind !== 'number' && kind !== 'quoted') this.#unexpected('command');
    const value = kind === 'number' ? readNumber(text) : readQuoted(text);
    if (value === undefined) this.#fail(`bad constant: ${shown(text)}`);
    return { kind: 'constant', value };
  }

  #declare(name: string): number {
    this.#scopes.at(-1)?.set(name, this.#slots);
    this.#slots += 1;
    return this.#slots - 1;
  }

  #slotOf(name: string): number {
    const slot = this.#scopes.findLast((scope) => scope.has(name))?.get(name);
    return slot ?? this.#fail(`undefined variable "${shown(name)}"`);
  }

  #nested<Result>(read: () => Result): Result {
    this.#depth += 1;
    if (this.#depth > maxTemplateDepth)
      this.#fail(`more than ${maxTemplateDepth} levels of nesting`);
    const result = read();
    this.#depth -= 1;
    return result;
  }

  #peek(ahead = 0): Token {
    return this.#tokens[this.#at + ahead] ?? { kind: 'eof', text: '', offset: 0, isSpaced: false };
  }

  #next(): Token {
    const token = this.#peek();
    this.#at += 1;
    return token;
  }

  #sees(text: string): boolean {
    return this.#peek().text === text;
  }

  #take(text: string): boolean {
    const isThere = this.#sees(text);
    if (isThere) this.#next();
    return isThere;
  }

  #expect(text: string, context: string): void {
    if (!this.#take(text)) this.#unexpected(context);
  }

  #unexpected(context: string): never {
    this.#fail(`unexpected "${shown(this.#peek().text)}" in ${context}`);
  }

  #fail(message: string): never {
    throw new TemplateError(message, this.#peek().offset);
  }
}

function shown(text: string): string {
  return text.length > 40 ? `${text.slice(0, 40)}...` : text;
}
