/** Sorts `n2` before `n10`. */
export function naturalKey(name: string): string {
  return name.replaceAll(/\d+/g, (digits) => digits.padStart(10, '0'));
}
