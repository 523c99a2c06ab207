/** The NAME in the value `secret:NAME` of `shoal.http.tls`; empty for any other value. */
export function routeSecretName(value: string = ''): string {
  return /^secret:(.*)$/is.exec(value.trim())?.[1]?.trim() ?? '';
}
