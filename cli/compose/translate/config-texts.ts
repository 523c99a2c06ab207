import { readUtf8 } from '../../../common/pure/text/utf8.ts';
import type { ComposeModel, ComposeService } from '../model.ts';
import type { ProjectFacts } from './scope.ts';

/** The text of files and of a service's configs, without `#` comments. Leaves out what is no readable text file. */
export function configTexts(
  model: ComposeModel,
  facts: ProjectFacts,
  paths: readonly string[],
  references: ComposeService['configs'] = [],
): readonly string[] {
  const configs = references.map(({ source }) => model.configs?.[source]);
  const texts = [...paths, ...configs.flatMap((config) => config?.file ?? [])]
    .map((path) => facts.readFile(path))
    .flatMap((bytes) => ('error' in bytes ? [] : (readUtf8(bytes) ?? [])));
  return [...texts, ...configs.flatMap((config) => config?.content ?? [])].map((text) =>
    text.replaceAll(/#.*/g, ''),
  );
}
