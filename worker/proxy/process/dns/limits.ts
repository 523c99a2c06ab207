// The limits that several files of this folder use.

/** Size of one DNS query, and of one UDP response from the cluster's records. */
export const maxDnsMessageBytes = 1_232;
