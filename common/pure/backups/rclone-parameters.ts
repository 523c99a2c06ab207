/** A parameter of an rclone connection string, as in `:s3,secret_access_key=KEY:bucket`. A quoted value doubles its quotes. */
const parameter = /(,[\w.-]+=)((?:"[^"]*")+|(?:'[^']*')+|[^,:]*)/g;

/** The values of an `rclone:` location's parameters, without their outer quotes. Any of them may be a credential. */
export function rcloneValues(location: string): readonly string[] {
  if (!location.startsWith('rclone:')) return [];
  return [...location.matchAll(parameter)].map(({ 2: value = '' }) =>
    value.replace(/^(["'])(.*)\1$/, '$2'),
  );
}

export function withoutRcloneValues(location: string): string {
  return location.startsWith('rclone:') ? location.replaceAll(parameter, '$1***') : location;
}
