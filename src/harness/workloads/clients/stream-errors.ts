// Recognizes what servers send with the status 200 in place of a stream's content.

import type { StreamEvent } from './inputs.ts';

/** The beginning of JSON such as {"error":{...}}, {"error":"..."}, {"type":"error",...} or GraphQL's {"errors":[{...}]}. */
const ERROR_JSON =
  /^\s*\{\s*(?:"error"\s*:\s*(?:"[^"]|\{\s*")|"(?:type|object)"\s*:\s*"error"|(?:"data"\s*:\s*null\s*,\s*)?"errors"\s*:\s*\[\s*\{)/;
const END = /^\[?(?:done|end|close|complete)\]?$/i;

export function isErrorEvent({ event, data }: StreamEvent): boolean {
  return event === 'error' || ERROR_JSON.test(data);
}

/** Whether an event only says that the stream is over. Servers send it after an error too. */
export function isEndEvent({ event, data }: StreamEvent): boolean {
  return END.test(event) || END.test(data);
}

/** Whether a body is an HTML page. The type alone does not tell, because several frameworks use text/html for any text. */
export function isHtmlPage(beginning: string, contentType: string): boolean {
  return (/text\/html/i.test(contentType) ? /^\s*<[!a-z]/i : /^\s*<(?:!doctype html|html)\b/i).test(beginning);
}
