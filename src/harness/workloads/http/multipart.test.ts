import { expect, test } from 'vitest';
import { encodeMultipart } from './multipart.ts';

test("Node's parser reads the parts back, also those that contain a boundary or have an awkward name", async () => {
  const { boundary, pieces } = encodeMultipart([
    { name: 'a"\r\nb', content: '\r\n--windtunnel-form-boundary--\r\n' },
    { name: 'bytes', filename: 'x".bin', type: 'image/png', content: Buffer.from('\r\n--windtunnel-form-1-boundary\r\n') },
    { name: 'blob', filename: 'y', content: new Blob(['pixels']) },
  ]);
  expect(boundary).toBe('windtunnel-form-2-boundary');
  const headers = { 'content-type': `multipart/form-data; boundary=${boundary}` };
  const form = await new Response(new Blob([...pieces]), { headers }).formData();
  const [bytes, blob] = [form.get('bytes') as File, form.get('blob') as File];
  expect(form.get('a"\r\nb')).toBe('\r\n--windtunnel-form-boundary--\r\n');
  expect([bytes.name, bytes.type, await bytes.text()]).toEqual(['x".bin', 'image/png', '\r\n--windtunnel-form-1-boundary\r\n']);
  expect(await blob.text()).toBe('pixels');
});
