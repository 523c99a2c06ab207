/** The rare events that simulations with volumes must reach, as a coverage check. */
export const ofVolumes: readonly string[] = [
  'a volume moved on request',
  'a volume moved by itself',
  'log: a volume move was interrupted; retrying',
  'a stale copy was erased',
  'a copy that a person named was erased',
  'adopt changed a home',
  'recover changed a home',
  'a volume was restored in place',
  'a task waited for its volume in the end',
];
