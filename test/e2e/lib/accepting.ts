/** The shell command of a data rollback, with the answer to the question `data/RELEASE` that its plan asks. */
export function accepting(line: string): string {
  return `${line} $(${line} --plan 2>&1 | grep -o -- '--accept data/[0-9]*')`;
}
