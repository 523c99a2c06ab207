// Answers `shoal help WORD`. The package has this module and its texts in a file of their own, which no other command loads.
import { editDistance, nearWord } from '../../../../common/pure/text/edit-distance.ts';
import { plainLabel } from '../../../../common/pure/routes/route-names.ts';
import { printable } from '../../../render/text.ts';
import { conceptNames } from './concepts.ts';
import { updateOrUpdates } from './key-texts.ts';
import { plain, type Topic, topics, topicText, wrap } from './topics.ts';

export { explainConcept } from './concepts.ts';

const suggestionsMax = 8;

/** The words that list all topics of a type. */
const lists: ReadonlyMap<string, Topic['type']> = new Map([
  ['problems', 'problem'],
  ['risks', 'risk'],
  ['questions', 'question'],
  ['keys', 'key'],
  ['x-shoal', 'key'],
]);

/** Other words for a topic. */
const aliases: ReadonlyMap<string, string> = new Map([
  ['postgres', 'major'],
  ['postgresql', 'major'],
]);

/** Explains a word, or lists the topics that it stands for. Undefined if the word is unknown. */
export function explainWord(given: string): string | undefined {
  const type = lists.get(given.toLowerCase());
  if (type !== undefined)
    return listText(
      `Shoal has these ${type}s:`,
      topics.filter((one) => one.type === type),
    );
  const found = topicsOf(aliases.get(given.toLowerCase()) ?? given);
  const [first] = found;
  if (first === undefined) return undefined;
  if (found.length === 1) return topicText(first);
  const note = first.name.startsWith('update.') ? `${wrap(plain(updateOrUpdates))}\n\n` : '';
  return note + listText(`${printable(given)} can mean:`, found);
}

/** Says which topics have the same name as a command, or returns an empty text. */
export function namesakesOf(command: string): string {
  const [first] = topicsOf(command).filter(({ name }) => name.split('.')[0] === command);
  if (first?.type === 'question')
    return `\nFor the question of this name, run "shoal help ${command}/".\n`;
  return first ? `\nFor the keys of this name, run "shoal help x-shoal.${command}".\n` : '';
}

/** The message for an unknown word, with the topics and the `commands` that it resembles. */
export function unknownWord(given: string, commands: readonly string[]): string {
  const word = spelling(stem(given));
  const names = [...commands, ...conceptNames, ...lists.keys(), ...topics.map(({ name }) => name)];
  const known = [...new Set([...names, ...names.map((name) => name.replace(/\..*/, ''))])];
  const labels = topics.flatMap(({ label }) => (label && word.startsWith('shoal.') ? label : []));
  const near = [...known, ...labels]
    .filter((name) => nearWord(word, [spelling(name)]) !== undefined)
    .map((name) => ({ name, distance: editDistance(word, spelling(name).slice(-word.length - 1)) }))
    .toSorted((left, right) => left.distance - right.distance)
    .map(({ name }) => name);
  const containing = known.filter((name) => word.length > 2 && spelling(name).includes(word));
  const similar = [...new Set([...near, ...containing])].slice(0, suggestionsMax);
  return [
    `there is no command, concept, problem, risk, question or key named ${JSON.stringify(given)}`,
    ...(similar.length > 0 ? [wrap(`Did you mean ${similar.join(', ')}?`)] : []),
    'For a list, run "shoal help" alone, or with concepts, problems, risks, questions or keys.',
    'The manual has a guide for each task, and its site has a search.',
  ].join('\n');
}

/** Prefers a whole name to the first part of a key, such as `scale`, and that to its last part, such as `rate_limit`. */
function topicsOf(given: string): readonly Topic[] {
  const word = spelling(plainLabel(stem(given)));
  const candidates = topics.filter(({ type }) => type === 'key' || !given.startsWith('x-shoal.'));
  const rules: readonly ((name: string) => boolean)[] = [
    (name) => name === word,
    (name) => name.startsWith(`${word}.`),
    (name) => name.endsWith(`.${word}`),
  ];
  const matches = rules.map((rule) =>
    candidates.filter(({ name, label = name }) => rule(spelling(name)) || rule(spelling(label))),
  );
  return matches.find((found) => found.length > 0) ?? [];
}

/** Reduces an id from Shoal's output, such as `mount/app//data` or `volume-no-backup:shop_data`, to its kind. */
function stem(given: string): string {
  return given.replace(/^(?:.*\.)?x-shoal\./, '').replace(/[/:=].*/s, '');
}

function spelling(name: string): string {
  return name.toLowerCase().replaceAll('_', '-');
}

function listText(heading: string, listed: readonly Topic[]): string {
  const lines = listed.map(({ name }) => `  ${name}\n`).toSorted();
  return `${heading}\n${lines.join('')}\nRun "shoal help NAME" for one of them.\n`;
}
