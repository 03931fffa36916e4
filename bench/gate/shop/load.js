import { sleep } from 'k6';
import http from 'k6/http';

export const options = {
  stages: [
    { duration: '10s', target: 5 },
    { duration: '20s', target: 5 },
  ],
};

export default function visit() {
  for (const path of ['/orders', '/products', '/customer']) http.get(`http://localhost:3000${path}`);
  sleep(0.3);
}
