/** The host of the default route, which takes the requests for every host that has no route. It is stored: never change it. */
export const defaultHost = '*';
