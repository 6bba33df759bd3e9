import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { connectPbs } from '../../../adapters/proxmox/pbs.ts';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { closedPort } from '../../support/fakes/closed-port.ts';

describe('looking at a backup server', () => {
  const certificate = makeCertificate(['localhost'], ['127.0.0.1']);
  const asked: { url: string; authorization: string }[] = [];

  async function server(answer: (url: string) => { status: number; body: string }) {
    const listening = createServer({ key: certificate.key, cert: certificate.cert }, (request, response) => {
      asked.push({ url: request.url ?? '', authorization: request.headers.authorization ?? '' });
      const { status, body } = answer(request.url ?? '');
      response.writeHead(status).end(body);
    });
    await new Promise<void>((resolve) => listening.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => new Promise<void>((resolve) => listening.close(() => resolve())));
    return `https://127.0.0.1:${(listening.address() as AddressInfo).port}`;
  }
  const connect = (url: string, fingerprint = certificate.fingerprint) => {
    const made = connectPbs({
      name: 'vault',
      url,
      token: 'bascule@pbs!watch:s3cr3t-value',
      tls: { fingerprints: [fingerprint] },
      clock: systemClock,
    });
    onTestFinished(() => made.close());
    return made;
  };

  test('tells its tasks and datastores, asked with its own kind of token', async () => {
    asked.length = 0;
    const url = await server((path) => ({
      status: 200,
      body: JSON.stringify({ data: path.includes('typefilter=sync') ? [{ upid: 'x' }] : [] }),
    }));
    const [tasks, usage] = await connect(url).observe();
    expect(tasks).toMatchObject({ via: 'pbs:vault', status: 200, data: [{ upid: 'x' }] });
    expect(tasks!.endpoint).toMatch(/^\/nodes\/localhost\/tasks\?limit=\d+&since=\d+$/);
    expect(usage).toMatchObject({ endpoint: '/status/datastore-usage', status: 200, data: [] });
    expect(asked[0]!.authorization).toBe('PBSAPIToken=bascule@pbs!watch:s3cr3t-value');
    expect(asked[0]!.url).toMatch(/^\/api2\/json\/nodes/);
  });

  test('finds the failures of a busy server: thousands of backups do not push them out', async () => {
    const backups = Array.from({ length: 6000 }, (_, n) => ({ type: 'backup', upid: `backup-${n}` }));
    const all = [...backups, { type: 'verificationjob', upid: 'bad' }, { type: 'garbage_collection', upid: 'gc' }];
    const url = await server((path) => {
      const { searchParams: asks } = new URL(path, 'https://vault');
      const found = all.filter(({ type }) => type.includes(asks.get('typefilter') ?? ''));
      return { status: 200, body: JSON.stringify({ data: found.slice(0, Number(asks.get('limit') ?? 50)) }) };
    });
    const [tasks] = await connect(url).observe();
    expect((tasks!.data as { upid: string }[]).map(({ upid }) => upid).sort()).toEqual(['bad', 'gc']);
  });

  test('tells no tasks at all when it got only some of them', async () => {
    const url = await server((path) =>
      path.includes('typefilter=sync') ? { status: 503, body: 'busy' } : { status: 200, body: '{"data":[]}' },
    );
    const [tasks] = await connect(url).observe();
    expect(tasks).toMatchObject({ status: 503, error: 'busy' });
    expect(tasks).not.toHaveProperty('data');
  });

  test('a wrong certificate, a refusal, rubbish and silence are answers too, and hold no secret', async () => {
    asked.length = 0;
    const url = await server((path) =>
      path.includes('tasks') ? { status: 401, body: 'no' } : { status: 200, body: '<html>' },
    );
    const [tasks, usage] = await connect(url).observe();
    expect(tasks).toMatchObject({ status: 401, error: 'no' });
    expect(usage).toMatchObject({ status: 200, error: expect.stringContaining('not JSON') });
    const before = asked.length;
    const pinned = await connect(url, 'AA'.repeat(32)).observe();
    expect(pinned[0]).toMatchObject({ status: 0, error: expect.stringContaining('another certificate') });
    expect(asked).toHaveLength(before);
    const { port, free } = await closedPort();
    const silent = await connect(`https://127.0.0.1:${port}`).observe();
    await free();
    expect(silent.map(({ status }) => status)).toEqual([0, 0]);
    expect(JSON.stringify([pinned, silent])).not.toContain('s3cr3t');
  });

  test('a token of the wrong form is refused at once', () => {
    expect(() =>
      connectPbs({ name: 'vault', url: 'https://a:1', token: 'a@pbs!b=c', tls: {}, clock: systemClock }),
    ).toThrow(/cannot be used/);
  });
});
