import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { connect, createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ClusterCertificates } from '../../../adapters/simulator/certificate.ts';
import { beginAt, moment } from './time.ts';

test('a Node that a test starts has the time of that test', () => {
  beginAt(moment('2011-06-01T12:00'));
  const printed = execFileSync(process.execPath, ['-p', 'new Date().toISOString()'], { encoding: 'utf8' });
  expect(printed).toMatch(/^2011-06-01T10:0/);
});

test.each(['2011', '2061'])('TLS accepts the certificate that a simulator makes in %s', async (at) => {
  beginAt(moment(at));
  const { authority, node } = new ClusterCertificates(['localhost'], ['127.0.0.1']);
  const server = createTlsServer(node, (socket) => socket.end()).listen(0, '127.0.0.1');
  onTestFinished(() => new Promise<void>((resolve) => server.close(() => resolve())));
  await once(server, 'listening');
  const client = connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, ca: authority });
  await once(client.resume(), 'secureConnect');
  expect(Date.parse(client.getPeerCertificate().valid_to)).toBeGreaterThan(Date.now());
});

describe('under a world that tests share', () => {
  const server = createServer();
  beforeAll(async () => {
    beginAt(moment('2061-06-01'));
    await once(server.listen(0, '127.0.0.1'), 'listening');
  });
  afterAll(() => once(server.close(), 'close'));

  test('time is not put back', () => expect(new Date().getUTCFullYear()).toBe(2061));
});
