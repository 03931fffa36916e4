import { expect, test } from 'vitest';
import { isEmptyList, SurveyResponses } from './survey-responses.ts';

test.each([
  ['[]', true],
  ['{"count":0,"results":[]}', true],
  ['{"data":{"orders":[]}}', true],
  ['[1]', false],
  ['{}', false],
  ['{"id":1,"tags":[]}', false],
  ['{"ok":true,"errors":[]}', false],
  ['{"open":[],"closed":[1]}', false],
])('%s is an empty list: %s', (text, expected) => expect(isEmptyList(JSON.parse(text))).toBe(expected));

function send(responses, method, headers = {}) {
  const outgoing = { method, origin: 'http://api', path: '/orders' };
  if (responses.substitute(outgoing) === undefined) responses.watch(outgoing).began(200, headers);
  return responses.endRequest(true).wasSent;
}

function playRounds(responses, methods, headers?) {
  return [1, 2].map(() => {
    responses.beginRound();
    return methods.filter((method) => send(responses, method, headers));
  });
}

const whileGrowing = () => Object.assign(new SurveyResponses(), { withholdsDeletions: true, replaysReads: true });

test('a plain survey sends every request', () => {
  expect(playRounds(new SurveyResponses(), ['GET', 'DELETE'])[1]).toEqual(['GET', 'DELETE']);
});

test('while data grows, only writes are repeated, besides polls and reads that set a cookie', () => {
  expect(playRounds(whileGrowing(), ['GET', 'POST', 'DELETE'])).toEqual([['GET', 'POST'], ['POST']]);
  expect(playRounds(whileGrowing(), ['GET', 'GET'])[1]).toEqual(['GET']);
  expect(playRounds(whileGrowing(), ['GET'], { 'set-cookie': ['a=1'] })[1]).toEqual(['GET']);
});

test('a route is held back only if its first request timed out while a server was blocked', () => {
  const responses = new SurveyResponses();
  const request = (path, { isBlocked = true, hasTimedOut = true } = {}) => {
    const outgoing = { method: 'POST', origin: 'http://api', path };
    if (responses.substitute(outgoing) === undefined) responses.watch(outgoing);
    if (isBlocked) responses.hanging.noteBlocked('localhost:6379');
    return responses.endRequest(!hasTimedOut, hasTimedOut).outside;
  };
  request('/hangs/1');
  request('/slow', { isBlocked: false });
  request('/grows', { hasTimedOut: false });
  request('/grows');
  expect(['/hangs/2', '/slow', '/grows'].map((path) => request(path))).toEqual([['localhost:6379'], undefined, undefined]);
});
