// Recordings of any size, in the shapes that could make the generation of a flow take more than linear time.

import { createHash } from 'node:crypto';

type Body = readonly [type: string, text: string];

interface Exchange {
  /** Such as 'GET /cart'. */
  readonly line: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Body;
  readonly sets?: Readonly<Record<string, string>>;
  readonly answer?: string;
}

const times = <T>(count: number, make: (at: number) => T): T[] => Array.from({ length: count }, (_, at) => make(at));
const token = (seed: string | number): string => createHash('md5').update(String(seed)).digest('hex');
const word = (number: number): string => String(number).replaceAll(/\d/g, (digit) => 'bcdfghklmn'.charAt(Number(digit)));
const json = (value: unknown): Body => ['application/json', JSON.stringify(value)];
const form = (text: string): Body => ['application/x-www-form-urlencoded', text];
const items = (count: number, seed: number): string =>
  JSON.stringify({ items: times(count, (at) => ({ id: seed * count + at, key: token(`${seed} ${at}`), name: `Item ${at}` })) });
const formPage = (action: string, controls: string): string => `<form method="post" action="${action}">${controls}</form>`;

/** Each shape makes a recording whose size is proportional to `size`. */
export const SHAPES: Readonly<Record<string, (size: number) => Exchange[]>> = {
  'one route': (size) => times(size, () => ({ line: 'GET /cart', answer: '{}' })),
  'many routes': (size) => times(size, (at) => ({ line: `POST /${word(at)}/list`, body: json({ at }), answer: items(20, at) })),
  'new ids': (size) =>
    times(size, (at) => ({ line: `POST /orders/${at}/next`, body: json({ userId: 7e6 }), answer: `{"id":${at + 1}}` })),
  'tokens of the first response': (size) => [
    { line: 'GET /list', answer: items(size, 0) },
    ...times(size, (at) => ({ line: `GET /items/${token(`0 ${at}`)}`, answer: items(2, at + 1) })),
  ],
  'tokens that the browser draws': (size) =>
    times(size, (at) => ({ line: 'GET /feed', headers: { 'x-request-id': token(at) }, answer: items(20, at) })),
  'a token that every response repeats': (size) =>
    times(size, (at) => ({
      line: 'GET /feed',
      headers: { 'x-csrf': token(0) },
      answer: at === 0 ? `<script>csrf = "${token(0)}";</script>` : `seen ${token(0)}`,
    })),
  cookies: (size) =>
    times(size, (at) => ({ line: 'GET /', headers: { 'x-xsrf': token(at - 1) }, sets: { 'set-cookie': `xsrf=${token(at)}` } })),
  'hidden fields of one page': (size) => [
    { line: 'GET /', answer: times(size, (at) => `<input type="hidden" name="${word(at)}_id" value="${at + 1}">`).join('') },
    ...times(size, (at) => ({ line: 'POST /save', body: json({ rowId: at + 1 }) })),
  ],
  'forms that no page has': (size) =>
    times(size, (at) => ({ line: 'POST /save', body: form(`note=${at}`), answer: formPage('/save', '<input name="other">') })),
  'a form on every page': (size) =>
    times(size, (at) => ({
      line: 'POST /save',
      body: form(`csrf=${token(at - 1)}&note=${at}`),
      answer: formPage('/save', `<input type="hidden" name="csrf" value="${token(at)}"><input name="note"><button>Save</button>`),
    })),
  'a large form': (size) => [
    { line: 'GET /', answer: formPage('/save', times(size, (at) => `<input name="${word(at)}"><button>Save</button>`).join('')) },
    { line: 'POST /save', body: form(times(size, (at) => `${word(at)}=${at}`).join('&')) },
  ],
  'a large JSON body': (size) => [
    { line: 'POST /export', answer: items(size, 1) },
    { line: 'POST /import', body: ['application/json', items(size, 1)] },
  ],
  'large text bodies': (size) =>
    ['1,2;', 'a', 'token', ' ', 'a=b&', 'a/', '"a":', 'a-', 'a.', '\n'].map((unit) => ({
      line: 'POST /upload',
      body: ['text/plain', `<${unit.repeat(10 * size)}>`],
    })),
  'other sites': (size) =>
    times(2 * size, (at) => ({ line: at % 2 === 0 ? 'GET /cart' : `GET https://${word(at)}.example.org/` })),
};

export function writeHar(exchanges: readonly Exchange[]): string {
  const pairs = (all: Exchange['headers'] = {}): object[] => Object.entries(all).map(([name, value]) => ({ name, value }));
  const entries = exchanges.map(({ line, headers, body, sets, answer }) => {
    const [method, path = ''] = line.split(' ');
    const url = new URL(path, 'https://shop.example.com').href;
    return {
      request: { method, url, headers: pairs(headers), postData: body && { mimeType: body[0], text: body[1] } },
      response: { status: 200, headers: pairs(sets), content: { text: answer } },
    };
  });
  return JSON.stringify({ log: { entries } });
}
