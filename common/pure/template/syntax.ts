/** The syntax tree of a template. The parser resolves each variable to a slot; slot 0 is `$`. */
import type { Value } from './value.ts';

export type Term =
  | { readonly kind: 'constant'; readonly value: Value }
  | { readonly kind: 'dot' }
  | { readonly kind: 'variable'; readonly slot: number }
  | { readonly kind: 'function'; readonly name: string }
  | { readonly kind: 'pipeline'; readonly pipeline: Pipeline };

/** A term and the fields that are read from it, as in `$x.a.b`. */
export interface Operand {
  readonly term: Term;
  readonly fields: readonly string[];
  readonly offset: number;
}

export interface Command {
  readonly head: Operand;
  readonly args: readonly Operand[];
}

export interface Pipeline {
  /** The slots of the variables that the pipeline declares or assigns. */
  readonly slots: readonly number[];
  readonly commands: readonly Command[];
}

export interface Control {
  readonly kind: 'if' | 'with' | 'range';
  readonly pipeline: Pipeline;
  readonly body: readonly Statement[];
  readonly otherwise: readonly Statement[];
  readonly offset: number;
}

export type Statement =
  | { readonly kind: 'text'; readonly text: string; readonly offset: number }
  | { readonly kind: 'action'; readonly pipeline: Pipeline; readonly offset: number }
  | { readonly kind: 'break' | 'continue'; readonly offset: number }
  | Control;
