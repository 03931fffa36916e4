import { expect, test } from 'vitest';
import { findMeant } from './misspelling.ts';

test.each([
  ['http_error_total', 'http_errors_total'],
  ['http_erorrs_total', 'http_errors_total'],
  ['http_err_total', 'http_errors_total'],
  ['errors_http_total', 'http_errors_total'],
  ['http_errors_total', 'shop_http_errors_total'],
  ['outOfStock', 'out_of_stock'],
  ['timeouts', 'time-outs'],
  ['cancellations', 'cancelatons'],
])('%s is a misspelling of %s', (name, other) => {
  expect(findMeant(name, ['up', other])).toBe(other);
});

test.each([
  ['http_errors_total', 'http_requests_total'],
  ['http_5xx_total', 'http_4xx_total'],
  ['500', '200'],
  ['get_errors', 'set_errors'],
  ['read_errors', 'send_errors'],
  ['orders_unconfirmed', 'orders_confirmed'],
  ['errors_total', 'scrape_errors_total'],
  ['failed_http_requests_total', 'http_requests_total'],
  ['orders', 'orders_failed'],
  ['same', 'same'],
])('%s is no misspelling of %s', (name, other) => {
  expect(findMeant(name, [other])).toBeUndefined();
});
