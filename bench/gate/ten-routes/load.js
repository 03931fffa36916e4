import { sleep } from 'k6';
import http from 'k6/http';

export const options = { vus: 5, duration: '30s' };

export default function visit() {
  for (const path of ['orders', 'refunds']) http.post(`http://localhost:3000/${path}`);
  for (const path of ['orders', 'refunds', 'mine', 'oldest', 'customers', 'refunded', 'total', 'export'])
    http.get(`http://localhost:3000/${path}`);
  sleep(0.3);
}
