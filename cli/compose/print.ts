import { stringify } from 'yaml';

import type { ComposeModel } from './model.ts';

/** Writes the model as a Compose file. Dollar signs are doubled, so that it loads as the same model. */
export function printModel(model: ComposeModel, format: 'json' | 'yaml'): string {
  const { name, services, ...rest } = model;
  const ordered = { name, services, ...rest };
  const text =
    format === 'json'
      ? // Compose's JSON has no top-level models.
        `${JSON.stringify({ ...ordered, models: undefined }, undefined, 2)}\n`
      : // YAML 1.1 and 1.2 together quote everything that Compose would not read as text.
        stringify(ordered, { compat: 'yaml-1.1', lineWidth: 0, aliasDuplicateObjects: false });
  return text.replaceAll('$', '$$$$');
}
