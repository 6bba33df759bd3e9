import { request } from 'undici';
import { onTestFinished } from 'vitest';
import { serveHealth } from '../../../src/health/health.ts';

export async function serve(parts: Parameters<typeof serveHealth>[1]) {
  const health = await serveHealth({ host: '127.0.0.1', port: 0 }, parts);
  onTestFinished(health.stop);
  return async (path: string, method: 'GET' | 'POST' = 'GET') => {
    const { statusCode, headers, body } = await request(`${health.url}${path}`, { method });
    return { status: statusCode, type: headers['content-type'], text: await body.text() };
  };
}
