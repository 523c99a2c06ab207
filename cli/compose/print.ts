import type { Plain } from './load/tree.ts';
import { plainValue } from './load/yaml-scalars.ts';
import type { ComposeModel } from './model.ts';

/** Writes the model as a Compose file. Dollar signs are doubled, so that it loads as the same model. */
export function printModel(model: ComposeModel, format: 'json' | 'yaml'): string {
  const { name, services, ...rest } = model;
  const ordered = { name, services, ...rest };
  // Compose's JSON has no top-level models.
  const text =
    format === 'json'
      ? JSON.stringify({ ...ordered, models: undefined }, undefined, 2)
      : yamlText(ordered as unknown as Plain, '\n');
  return `${text.replaceAll('$', '$$$$')}\n`;
}

/**
 * The `yaml` package would take as long as the loader, and does not know which text Compose reads as a number.
 * @param lineStart a line feed and the indentation of the value's further lines
 */
function yamlText(value: Plain, lineStart: string): string {
  if (typeof value === 'string') return yamlString(value);
  if (!isBlock(value)) return JSON.stringify(value);
  const inner = `${lineStart}  `;
  const lines = Object.entries(value).map(([key, child]: [string, Plain]) => {
    const lead = Array.isArray(value) ? '- ' : `${yamlString(key)}:${isBlock(child) ? inner : ' '}`;
    return lead + yamlText(child, inner);
  });
  return lines.join(lineStart);
}

function isBlock(value: Plain): value is Extract<Plain, object> {
  return typeof value === 'object' && value !== null && Object.keys(value).length > 0;
}

/** Also quotes what only YAML 1.1 would misread, such as `no` and `22:22`. */
function yamlString(text: string): string {
  const isSafe = /^(?:[a-z/_$]|--?[a-z])[\w./$=@:+,-]*$/i.test(text) && !text.endsWith(':');
  if (isSafe && !/^(?:y|n|yes|no|on|off)$/i.test(text) && plainValue(text) === text) return text;
  return JSON.stringify(text).replaceAll(
    /[\x7F-\x9F\u2028\u2029\uFEFF\uFFFE\uFFFF]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
