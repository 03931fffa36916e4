// Fetches exchange rates, with a connection for each request. The broken form parses every response as JSON, in a callback
// where nothing catches the error.

import request from 'request';
import { isBroken, serve } from '../shared/service.js';

const options = { url: `http://${process.env.PROVIDER_ADDRESS}/rates`, timeout: 2_000, agent: false, proxy: false };

function fetchRates() {
  return new Promise((resolve, reject) => {
    request(options, (error, response, body) => {
      if (error) return reject(error);
      if (isBroken) return resolve(JSON.parse(body));
      if (response.statusCode !== 200) return reject(new Error(`the provider responded with ${response.statusCode}`));
      try {
        resolve(JSON.parse(body));
      } catch (parseError) {
        reject(parseError);
      }
    });
  });
}

serve({ 'GET /rates': fetchRates });
