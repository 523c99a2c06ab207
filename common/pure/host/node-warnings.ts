const warningsMax = 10;
const warningCharsMax = 500;

/** Limits the number and length of a node's warnings, and makes each one line. Applying it again changes nothing. */
export function boundedWarnings(warnings: readonly string[]): readonly string[] {
  const shown = warnings.length > warningsMax ? warnings.slice(0, warningsMax - 1) : warnings;
  const lines = shown.map((text) => {
    const cut = text.length > warningCharsMax ? `${text.slice(0, warningCharsMax - 1)}…` : text;
    return cut.toWellFormed().replaceAll(/\p{Cc}/gu, ' ');
  });
  const omitted = warnings.length - shown.length;
  return omitted === 0 ? lines : [...lines, `${omitted} more: run "docker info" on the node`];
}
