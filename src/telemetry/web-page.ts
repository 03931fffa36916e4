/**
 * Returns an error if a supposed collector has responded with HTML. A web application, such as Jaeger's on port 16686, responds
 * to any request with its page and status 200.
 */
export function webPageError(answer: string): Error | undefined {
  return /^\s*<(!doctype html|html)/i.test(answer) ? new Error('the response is a web page') : undefined;
}
