// Ranks sections for a whole question. In the browser, this module takes the place of MiniSearch,
// whose index it reads. MiniSearch scores each section alone and favours those that contain the
// most words of the question, so long sections with common words would beat the page on the topic.
// Here, a section's score is its own BM25F score plus that of its whole page.
import type { AsPlainObject } from 'minisearch';

import { namesOf, pairsOf, stemsOf, synonymsOf } from './words.mts';

/** A section's heading, the headings above it, its text, the texts of the links to it, and its page's keywords. */
export const fields = [
  { name: 'title', weight: 5 },
  { name: 'titles', weight: 1.5 },
  { name: 'text', weight: 1 },
  { name: 'links', weight: 3 },
  { name: 'keywords', weight: 4 },
];

const synonymWeight = 0.6;
const pairWeight = 0.4;
const completionWeight = 0.7;
const nameWeight = 8;
/** The weighted count at which a term earns half of its value: BM25's k1. */
const saturation = { section: 3, page: 12 };
/** Each further section of one page counts this much less, so that other pages are seen too. */
const repeatWeight = 0.75;

/** Puts guides before the reference, and both before what is written for contributors. */
function weightOfPage(page: string): number {
  if (/\/tutorial\.html$|\/recipes\/[^/]+$/.test(page)) return 0.85;
  if (/\/(start|guides)\/[^/]+$|\/repository\/README\.html$/.test(page)) return 1;
  return /\/(reference\/[^/]+|compatibility\.html)$/.test(page) ? 0.7 : 0.5;
}

function add<Key>(sums: Map<Key, number>, key: Key, value: number): void {
  sums.set(key, (sums.get(key) ?? 0) + value);
}

/** The root of BM25's inverse document frequency, because many everyday words are rare in a manual. */
function rarity(matching: number, all: number): number {
  return Math.sqrt(Math.log(1 + (all - matching + 0.5) / (matching + 0.5)));
}

/** Whether one letter was added, left out, replaced or swapped with the next. */
function isTypoOf(typed: string, term: string): boolean {
  const at = [...typed, ''].findIndex((letter, index) => letter !== term[index]);
  const [a, b] = [typed.slice(at), term.slice(at)];
  return (
    [b, b.slice(1)].includes(a.slice(1)) || a === b.slice(1) || `${a[1]}${a[0]}${a.slice(2)}` === b
  );
}

function loadJSON(json: string) {
  const { index, documentIds, documentCount, fieldLength, averageFieldLength, storedFields } =
    JSON.parse(json) as AsPlainObject;
  const postings = new Map(index);
  const vocabulary = [...postings.keys()].filter((term) => !/[ -]/.test(term));
  const pageOf = (section: string): string => documentIds[section].split('#')[0];
  const text = fields.findIndex(({ name }) => name === 'text');
  const pageLengths = new Map<string, number>();
  for (const [section, lengths] of Object.entries(fieldLength))
    add(pageLengths, pageOf(section), lengths[text] ?? 0);
  const averagePageLength = (averageFieldLength[text] * documentCount) / pageLengths.size;

  /** The terms to look for, with their weights. */
  function termsOf(question: string): Map<string, number> {
    const stems = stemsOf(question);
    const terms = new Map<string, number>();
    for (const term of synonymsOf(question)) terms.set(term, synonymWeight);
    for (const term of pairsOf(stems)) terms.set(term, pairWeight);
    if (!question.trim().includes(' '))
      for (const term of namesOf(question)) terms.set(term, nameWeight);
    for (const stem of stems) {
      terms.set(stem, 1);
      if (postings.has(stem)) continue;
      // The last word may be unfinished, and a long word may have a typing error.
      const completions = vocabulary.filter(
        (term) => stem === stems.at(-1) && term.startsWith(stem),
      );
      const guesses =
        completions.length > 0
          ? completions
          : vocabulary.filter((term) => stem.length > 4 && isTypoOf(stem, term));
      for (const term of guesses) terms.set(term, completionWeight);
    }
    return terms;
  }

  function search(question: string) {
    const terms = termsOf(question);
    const sectionScores = new Map<string, number>();
    const pageScores = new Map<string, number>();
    for (const [term, weight] of terms) {
      const inSections = new Map<string, number>();
      const inPages = new Map<string, number>();
      for (const [id, counts] of Object.entries(postings.get(term) ?? {})) {
        const field = Number(id);
        for (const [section, count] of Object.entries(counts)) {
          const page = pageOf(section);
          const isTop = storedFields[section].titles.length === 0;
          const length = field === text ? fieldLength[section][text] / averageFieldLength[text] : 1;
          const pageLength = (pageLengths.get(page) ?? 0) / averagePageLength;
          const weighted = fields[field].weight * count;
          add(inSections, section, weighted / (0.5 + 0.5 * length));
          // The page's title, its keywords and the links to it say what all of it is about.
          if (isTop && field !== text) add(inPages, page, weighted * 3);
          else if (fields[field].name !== 'titles')
            add(inPages, page, weighted / (0.25 + 0.75 * pageLength));
        }
      }
      const value = weight * rarity(inSections.size, documentCount);
      for (const [section, count] of inSections)
        add(sectionScores, section, (value * count) / (count + saturation.section));
      for (const [page, count] of inPages)
        add(pageScores, page, (value * count) / (count + saturation.page));
    }

    const byScore = (a: { score: number }, b: { score: number }): number => b.score - a.score;
    // The search box highlights the keys of `match`.
    const typed = question
      .split(/\W+/)
      .filter((word) => word.length > 1 && stemsOf(word).length > 0);
    const match = Object.fromEntries([...terms.keys(), ...typed].map((term) => [term, []]));
    const shown = new Map<string, number>();
    return [...sectionScores]
      .map(([section, score]) => {
        const page = pageOf(section);
        const sum = score + (pageScores.get(page) ?? 0);
        return { section, page, score: sum * weightOfPage(page) };
      })
      .sort(byScore)
      .map(({ section, page, score }) => {
        const repeats = shown.get(page) ?? 0;
        add(shown, page, 1);
        const id = documentIds[section];
        return { ...storedFields[section], id, match, score: score * repeatWeight ** repeats };
      })
      .sort(byScore);
  }

  return { search };
}

export default { loadJSON };
