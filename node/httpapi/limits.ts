// The limits that several files of this folder use.

/** Size of a JSON request body. */
export const maxApiBodyBytes = 4_194_304;
/** How long the API may take to start its response to a cluster request. */
export const apiRequestMs = 20_000;
/** Rows of a list response that are encoded without yielding. */
export const maxApiListSliceRows = 200;
/** Timeout of an engine request whose result is optional for the API's response. */
export const apiEngineMs = 5000;
/** Timeout of an engine request whose result the API's response needs. */
export const apiEngineAnswerMs = 60_000;
/** How often `/_ping` asks the engine for its API versions, and the timeout of that request. */
export const apiEngineProbeMs = 5000;
export const apiEnginePingMs = 1000;
