import { expect, test } from 'vitest';
import { isLoopback } from './loopback.ts';

test.each(['localhost', 'localhost:80', '127.0.0.1', '127.3.2.1:80', '::1', '[::1]', '[::1]:80', '::ffff:127.0.0.1'])(
  '%s is on the loopback interface',
  (address) => expect(isLoopback(address)).toBe(true),
);

test.each(['', '0.0.0.0:80', '::', '::1:80', '10.0.0.1', '128.0.0.1', '127.example.com:80', 'localhost.example.com'])(
  '%s is not on the loopback interface',
  (address) => expect(isLoopback(address)).toBe(false),
);
