/** What differs between secrets and configs in the API. */
export interface DataKind {
  readonly noun: 'secret' | 'config';
  readonly path: '/secrets' | '/configs';
  /** The id and name fields of a reference to a secret or config in a container spec. */
  readonly idField: string;
  readonly nameField: string;
}

export const dataKinds: Readonly<Record<DataKind['noun'], DataKind>> = {
  secret: { noun: 'secret', path: '/secrets', idField: 'SecretID', nameField: 'SecretName' },
  config: { noun: 'config', path: '/configs', idField: 'ConfigID', nameField: 'ConfigName' },
};
