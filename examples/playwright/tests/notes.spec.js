import { expect, test } from '@playwright/test';

for (const [author, notes] of Object.entries({ ada: 12, bob: 1 }))
  test(`lists the notes of ${author}`, async ({ page }) => {
    await page.goto('/');
    await page.getByLabel('Author').fill(author);
    await page.getByRole('button').click();
    await expect(page.getByRole('listitem')).toHaveCount(notes);
  });

test('an unknown author is not found', async ({ request }) => {
  expect((await request.get('/notes?author=nobody')).status()).toBe(404);
});
