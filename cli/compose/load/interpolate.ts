import {
  mapChildren,
  type Origin,
  type Problems,
  refuse,
  textSize,
  type Tree,
  type VariableRead,
  withValue,
} from './tree.ts';

/** Looks a variable up. Undefined means that it is not set. */
export type Variables = (name: string) => string | undefined;

/** Variables that refer to each other can double a value's length with each line. */
const lengthMax = 1024 * 1024;
const nestingMax = 32;

interface Context {
  readonly variables: Variables;
  readonly problems: Problems;
  /** The text may be a password with a dollar sign, so warnings do not name a `$NAME`. */
  readonly isSecret?: boolean;
  /** Collects the variables that the text uses. */
  readonly reads?: VariableRead[];
}

/** Substitutes the variables in every text of `tree`. Keys stay as they are. */
export function interpolateTree(tree: Tree, context: Context): Tree {
  if (typeof tree.value !== 'string')
    return mapChildren(tree, (child) => interpolateTree(child, context));
  const reads: VariableRead[] = [];
  const filled = withValue(tree, interpolate(tree.value, tree.origin, { ...context, reads }));
  return reads.length === 0 ? filled : { ...filled, origin: { ...tree.origin, reads } };
}

/** Substitutes `$NAME` and `${NAME}` with its operators. Undefined after an error. */
export function interpolate(
  text: string,
  origin: Origin,
  { variables, problems, isSecret = false, reads = [] }: Context,
): string | undefined {
  if (!text.includes('$')) return text;
  const valueOf = (name: string, isHidden = false): string => {
    const value = variables(name);
    if (value === undefined && isHidden) {
      problems.warn(
        origin,
        'a $ starts a variable that is not set; to keep the $, put the value in single quotes',
      );
      reads.push({ name, value, isHidden });
      return '';
    }
    reads.push({ name, value });
    if (value === undefined && !problems.unset.has(name)) problems.unset.set(name, origin);
    return value ?? '';
  };
  const evaluate = (expression: string, depth: number): string => {
    const [, name, colon, operator, operand = ''] =
      /^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$/.exec(expression) ?? [];
    if (name === undefined) refuseSyntax();
    if (operator === undefined) return valueOf(name);
    const value = variables(name);
    if (value !== undefined && (colon === '' || value !== '')) {
      reads.push({ name, value });
      return operator === '+' ? substitute(operand, depth + 1) : value;
    }
    if (operator === '?') {
      problems.missing.add(name);
      refuse(`the variable ${name} needs a value${operand === '' ? '' : `: ${operand}`}`);
    }
    const fallback = operator === '-' ? substitute(operand, depth + 1) : '';
    reads.push({ name, value, fallback });
    return fallback;
  };
  const substitute = (template: string, depth: number): string => {
    if (depth > nestingMax) refuse(`variables are nested more than ${nestingMax} levels deep`);
    const pattern = /\$(?:[${]|[A-Za-z_]\w*)/g;
    let result = '';
    let done = 0;
    for (let match = pattern.exec(template); match !== null; match = pattern.exec(template)) {
      problems.count('substitute', origin, match[0] === '$$' ? 0.1 : 0.5);
      result += template.slice(done, match.index);
      done = pattern.lastIndex;
      if (match[0] === '${') {
        const end = closingBrace(template, done);
        result += evaluate(template.slice(done, end), depth);
        done = end + 1;
        pattern.lastIndex = done;
      } else result += match[0] === '$$' ? '$' : valueOf(match[0].slice(1), isSecret);
      if (result.length > lengthMax) refuse('with its variables, the value is longer than 1 MiB');
    }
    problems.count('substitute', origin, textSize(result) + textSize(template));
    return result + template.slice(done);
  };
  return problems.attempt(origin, () => substitute(text, 0));
}

/** Braces inside an operand pair up. If they do not, the last one of the line closes the expression. */
function closingBrace(text: string, start: number): number {
  let depth = 1;
  let last: number | undefined;
  for (let at = start; at < text.length && text[at] !== '\n' && depth > 0; at += 1) {
    if (text[at] === '{') depth += 1;
    if (text[at] !== '}') continue;
    depth -= 1;
    last = at;
  }
  return last ?? refuseSyntax();
}

function refuseSyntax(): never {
  return refuse('invalid ${…}: write ${NAME} or ${NAME:-default}, or $$ for a dollar sign');
}
