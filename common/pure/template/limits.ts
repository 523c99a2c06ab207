// The limits that several files of this folder use.

/** Output of all templates in one task's container spec. */
export const maxTemplateSpecBytes = 1_048_576;
