import { defineConfig } from '@playwright/test';

export default defineConfig({
  testDir: 'tests',
  globalSetup: './tests/seed.js',
  reporter: [['list'], ['junit', { outputFile: 'reports/junit.xml' }]],
  use: { baseURL: 'http://localhost:3000', launchOptions: { executablePath: process.env.CHROMIUM } },
  webServer: { command: 'node server.js', url: 'http://localhost:3000', reuseExistingServer: !process.env.CI },
});
