/** The error code of a script's request that was not sent, because its URL is invalid. */
export const INVALID_URL = 'invalid-url';
