import { isShoalError, ShoalError } from '../errors.ts';
import type { FileKind } from '../docker/file-references.ts';
import { limits } from '../limits.ts';
import { TemplateBudget } from './budget.ts';
import { fromBytes, fromText, toBytes, toText } from './byte-string.ts';
import { SpecTemplates } from './spec-templates.ts';
import {
  taskContext,
  taskFunctions,
  type TemplateNode,
  type TemplateTask,
} from './task-context.ts';
import { TemplateError } from './template-error.ts';
import { Template } from './template.ts';
import { asString, type Functions, type TemplateFunction, type Value } from './value.ts';

/** The only template driver of secrets and configs. */
export const templateDriver = 'golang';

/** A secret or a config of a task, with its stored data. */
export interface SourceFile {
  readonly kind: FileKind;
  readonly name: string;
  /** The file's target path, as the service's spec gives it. */
  readonly target: string;
  readonly data: Uint8Array;
  /** The template driver; empty for a plain file. */
  readonly templating: string;
}

/** All that the templated files of a task may read. */
export interface FileScope {
  readonly task: TemplateTask;
  readonly node: TemplateNode;
  /** The container's variables, not yet expanded. */
  readonly env: readonly string[];
  readonly files: readonly SourceFile[];
}

/**
 * The contents of a task's secrets and configs, in the order of `scope.files`. The templated ones share one budget.
 * @throws ShoalError `invalidArgument`
 */
export function expandFiles(scope: FileScope): Uint8Array[] {
  if (scope.files.every(({ templating }) => templating === ''))
    return scope.files.map(({ data }) => data);
  const budget = newBudget();
  const context = taskContext(scope.task, scope.node);
  const functions = fileFunctions(scope.files, variablesOf(scope));
  return scope.files.map(({ kind, name, data, templating }) => {
    if (templating === '') return data;
    try {
      if (templating !== templateDriver)
        throw new ShoalError('invalidArgument', 'this node does not know its template driver');
      return toBytes(parseFile(kind, data, { functions, budget }).run(context, budget));
    } catch (error) {
      if (!isShoalError(error)) throw error;
      const message = `failed to expand templated ${kind} ${name}: ${error.message}`;
      throw new ShoalError('invalidArgument', message, { cause: error });
    }
  });
}

/** @throws ShoalError `invalidArgument` if `data` does not parse */
export function checkFileSyntax(kind: FileKind, data: Uint8Array): void {
  parseFile(kind, data, { functions: fileFunctions([], new Map()), budget: newBudget() });
}

function parseFile(
  kind: FileKind,
  data: Uint8Array,
  { functions, budget }: { readonly functions: Functions; readonly budget: TemplateBudget },
): Template {
  try {
    return new Template(fromBytes(data), functions, budget);
  } catch (error) {
    if (kind === 'config' || budget.isSpent || !isShoalError(error)) throw error;
    // Report only the line number: a syntax error's message quotes the source, which may be a
    // password that contains `{{`.
    const line = String(error.fields['line']);
    throw new ShoalError('invalidArgument', `template: line ${line}: syntax error`);
  }
}

function newBudget(): TemplateBudget {
  return new TemplateBudget({
    steps: limits.templateFileSteps,
    outputBytes: limits.templateFileBytes,
  });
}

/** Returns the container's expanded environment. If a name occurs twice, the first value counts. */
function variablesOf({ task, node, env }: FileScope): ReadonlyMap<string, string> {
  const templates = new SpecTemplates(task, node);
  const variables = new Map<string, string>();
  for (const line of env.map((each) => fromText(templates.expand(each, 'env'))).toReversed()) {
    const equals = line.indexOf('=');
    if (equals >= 0) variables.set(line.slice(0, equals), line.slice(equals + 1));
  }
  return variables;
}

function fileFunctions(
  files: readonly SourceFile[],
  variables: ReadonlyMap<string, string>,
): Functions {
  const read = new Set<Uint8Array>();
  const reader = (kind: FileKind): TemplateFunction => {
    const ofKind = files.filter((file) => file.kind === kind);
    const byTarget = new Map(ofKind.map(({ target, data }) => [target, data]));
    const call = ([target]: readonly Value[]): Value => {
      const data = byTarget.get(toText(asString(target)));
      if (data === undefined)
        throw new TemplateError(`${kind} target ${redacted(asString(target), read)} not found`);
      if (kind === 'secret') read.add(data);
      return fromBytes(data);
    };
    return { arity: [1, 1], call };
  };
  return new Map<string, TemplateFunction>([
    ...taskFunctions,
    ['secret', reader('secret')],
    ['config', reader('config')],
    ['env', { arity: [1, 1], call: ([name]) => variables.get(asString(name)) ?? '' }],
  ]);
}

/**
 * Hides secret data in a target name. A misplaced `|` can put it there, and the error is returned
 * by the API or stored with the task.
 */
function redacted(target: string, secrets: ReadonlySet<Uint8Array>): string {
  const texts = [...secrets].map((data) => fromBytes(data).trim()).filter((text) => text !== '');
  return texts
    .toSorted((left, right) => right.length - left.length)
    .reduce((rest, text) => rest.replaceAll(text, '*'), target);
}
