import http from 'k6/http';

export const options = {
  scenarios: { visits: { executor: 'constant-arrival-rate', rate: 5, duration: '10s', preAllocatedVUs: 10 } },
};

export default function visit() {
  http.post('http://localhost:3000/orders', `user${__VU}-${__ITER}@example.com`);
  for (const path of ['orders', 'mine', 'export', 'refunds']) http.get(`http://localhost:3000/${path}`);
}
