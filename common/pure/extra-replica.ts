/** Begins the error of a task that stays pending until its service is scaled down or gets a volume policy. */
export const extraReplicaWaits = 'an extra replica does not start';
