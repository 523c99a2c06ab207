// The limits that several files of this folder use.

/** What `shoal explain` lists: groups of waiting tasks, and tasks and suggested changes per group. */
export const maxExplainGroups = 50;
export const maxExplainTasks = 100;
export const maxExplainChanges = 3;
