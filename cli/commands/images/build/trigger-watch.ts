/** The part of a line that names its step. */
const lineStartLength = 256;

/** Detects `ONBUILD` steps in a build's output. The Engine API shows them only for an image in the engine, and BuildKit leaves no base image there. */
export class TriggerWatch {
  hasTriggers = false;
  #rest = '';

  read(text: string): void {
    const lines = (this.#rest + text).split('\n');
    this.#rest = (lines.pop() ?? '').slice(0, lineStartLength);
    this.hasTriggers ||= lines.some(showsTrigger);
  }
}

/** The classic builder announces triggers, and BuildKit labels them. An older BuildKit leaves them out of a stage's total, as in `[3/2]`. */
function showsTrigger(line: string): boolean {
  const [, step, total, label] = /^#\d+ \[(?:[^\]]* )?(\d+)\/(\d+)\] (ONBUILD )?/.exec(line) ?? [];
  return (
    label !== undefined ||
    Number(step) > Number(total) ||
    /# Executing \d+ build trigger/.test(line)
  );
}
