/** How the errors that may quote an environment variable begin, as alternatives of a regular expression. */
export const envErrorStarts =
  'expanding env failed|failed to expand templated|invalid environment variable';

/** Ends a text where such an error begins to give details. */
export function withoutEnvDetails(text: string): string {
  return text.replace(new RegExp(`(${envErrorStarts}).*`, 's'), '$1');
}
