/**
 * The engine label with the id of the preview that created a volume. An engine sets a volume's
 * labels only when it creates the volume, so data that existed before never has it.
 */
export const previewLabel = 'shoal.preview';

export const previewSecondsMax = 31_536_000;

/** True when a volume's name has the stack's name as a whole word. */
export function isNamedAfter(stack: string, name: string): boolean {
  const words = (text: string): string => `-${text.toLowerCase().replaceAll(/[^a-z\d]/g, '-')}-`;
  return words(name).includes(words(stack));
}

/** A preview's lifetime in the largest unit that divides it, such as `3d` or `90m`. */
export function lifetimeText(seconds: number): string {
  const units = Object.entries({ d: 86_400, h: 3600, m: 60 });
  const [unit, size] = units.find(([, one]) => seconds % one === 0) ?? ['s', 1];
  return `${seconds / size}${unit}`;
}
