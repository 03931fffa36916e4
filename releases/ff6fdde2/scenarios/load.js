import { check } from 'k6';
import http from 'k6/http';

export const options = { vus: 1, iterations: 2, thresholds: { checks: ['rate==1'] } };

export default function () {
  check(http.get(`${__ENV.BASE_URL}/orders`), { 'the status is 200': ({ status }) => status === 200 });
}
