// Formats counts, lists and words for messages.

const namesShownMax = 5;

/** Formats a list of names, abbreviating a long one as `n1, n2, n3, n4, n5 and 95 more`. */
export function shortList(names: readonly string[]): string {
  if (names.length <= namesShownMax + 1) return names.join(', ');
  return `${names.slice(0, namesShownMax).join(', ')} and ${names.length - namesShownMax} more`;
}

/** Formats a count: `1 task`, `3 tasks`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Formats a list: `a and b`, `a, b and 3 more`. */
export function listed(names: readonly string[], more = 0): string {
  const all = more === 0 ? names : [...names, `${more} more`];
  return [all.slice(0, -1).join(', '), all.at(-1)].filter(Boolean).join(' and ');
}

/** The text with its first letter in upper case: Docker's way to show states. */
export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
