/** What a plan tells the user, each line once. */
export class Findings {
  /** What the import does. */
  readonly steps: Set<string> = new Set();
  /** What is not carried over, or behaves differently afterwards. */
  readonly warnings: Set<string> = new Set();
  /** What prevents the import. */
  readonly obstacles: Set<string> = new Set();

  get lines(): readonly string[] {
    return [
      ...[...this.steps].map((line) => `  + ${line}`),
      ...[...this.warnings].map((line) => `  ! ${line}`),
      ...[...this.obstacles].map((line) => `  x ${line}`),
    ];
  }
}

export function joined(names: Iterable<string>): string {
  return [...new Set(names)].toSorted().join(', ');
}
