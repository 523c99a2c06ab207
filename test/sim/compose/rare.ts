/** The rare events that the runs with a Compose user must reach. */
export const ofCompose: readonly string[] = [
  'a release succeeded and served',
  'a bad version failed',
  'a rollback restored the specs',
  'a question was answered with yes',
  'a question was answered with no',
  'a loss was agreed to',
  'the data was that of the instant',
  'a copy had the rows of its source',
  'a client vanished',
  'a last replica was stopped for a successor',
  'an outage was in status',
  'status was clean',
  'nothing was left',
];
