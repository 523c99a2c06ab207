/**
 * Replaces tokens, keys, ids, times, ages and addresses with placeholders. It collapses white
 * space, because column widths depend on the content, and keeps only the end of progress output,
 * which depends on timing.
 */
export function normalized(text: string, hostname: string): string {
  return text
    .trimEnd()
    .replaceAll(hostname, 'HOST')
    .replaceAll(/SWMTKN-1-[0-9a-z]+-[0-9a-z]+/g, 'TOKEN')
    .replaceAll(/SWMKEY-1-[\w+/]{43}/g, 'UNLOCKKEY')
    .replaceAll(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g, 'CERTIFICATE')
    .replaceAll(/\bMFkwEwYHKoZI[\w+/=]+/g, 'PUBLICKEY')
    .replaceAll(/\b[0-9a-f]{64}\b/g, 'HEX')
    .replaceAll(/\b[0-9a-z]{25}\b/g, 'ID')
    .replaceAll(/"ID":"[0-9a-z]{12}"/g, '"ID":"SHORTID"')
    .replaceAll(/\b\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replaceAll(/\d{4}-\d\d-\d\d [\d:.]+ \+0000 utc/gi, 'TIME')
    .replaceAll(/\b(?:less than a second|\d+ seconds?|about a minute|\d+ minutes?) ago\b/gi, 'AGE')
    .replaceAll(/"Index": ?\d+/g, '"Index": N')
    .replaceAll(/\w is ambiguous \(\d+ matches/g, 'X is ambiguous (N matches')
    .replaceAll(/\b(10\.219\.0\.\d+)\/19\b/g, '$1/24')
    .replaceAll(/\b10\.219\.0\./g, '10.0.0.')
    .replaceAll(/\b(10\.\d+\.0)\.\d+\/24\b/g, '$1.N/24')
    .replaceAll(/^([ \t*]*)(?:[a-z0-9]{12})(?=\s|$)/gm, '$1SHORTID')
    .replaceAll(
      /^(?:overall progress|job progress|active tasks|ID: [a-z]+ *$|verify: Waiting|rollback: |\d+\/\d+:|[a-z0-9]{12}:).*(?:\n|$)/gm,
      '',
    )
    .replaceAll(/[ \t]+/g, ' ')
    .replaceAll(/^ | $/gm, '')
    .trimEnd();
}
