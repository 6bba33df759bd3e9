import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTls } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';
import { probeAddress } from '../../../adapters/sites/index.ts';
import { systemsSchema } from '../../../src/config/schema-systems.ts';

async function place(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** It says this after each request, and never ends the connection. */
const saying =
  (text: string | Buffer, requests: string[] = []) =>
  (socket: Socket) =>
    socket
      .on('error', () => undefined)
      .on('data', (request) => {
        requests.push(String(request));
        socket.write(text);
      });

test.each([
  ['asks for a login', 'HTTP/1.1 401 Unauthorized\r\n\r\nsecret', { status: 401 }],
  ['redirects to itself', 'HTTP/1.1 302 Found\r\nLocation: /health\r\n\r\n', { status: 302 }],
  ['never ends', `HTTP/1.1 200 OK\r\n\r\n${'x'.repeat(1_000_000)}`, { status: 200 }],
  ['has lost its application', 'HTTP/1.0 502 Bad Gateway\r\n', { status: 502 }],
  ['speaks no HTTP', 'SSH-2.0-OpenSSH_9.2\r\n', { failure: 'closed' }],
])('a site that %s is asked once, and neither its path nor its words are kept', async (_, text, outcome) => {
  const requests: string[] = [];
  const address = `http://${await place(createServer(saying(text, requests)))}`;
  expect(await probeAddress(`${address}/health`)).toEqual({ address, ...outcome });
  expect(requests).toEqual([expect.stringMatching(/^GET \/health HTTP/)]);
});

test('a site that drips half a status line is silent', async () => {
  expect(await probeAddress(`http://${await place(createServer(saying('HTTP/1')))}`, 50)).toMatchObject({
    failure: 'silent',
  });
});

test('a self-signed certificate is read, and the site is up', async () => {
  const own = makeCertificate(['localhost'], ['127.0.0.1']);
  const server = createTls(own, saying('HTTP/1.1 200 OK\r\n'));
  const { status, certificate, untrusted } = await probeAddress(`https://${await place(server)}`);
  expect([status, untrusted]).toEqual([200, 'DEPTH_ZERO_SELF_SIGNED_CERT']);
  const { validFromDate, validToDate } = new X509Certificate(own.cert);
  expect(certificate).toMatchObject({ starts: validFromDate.toJSON(), ends: validToDate.toJSON() });
});

test.each([
  ['its host name', 'localhost', 'localhost', undefined],
  ['another name, although it is not trusted anyway', 'shop.example.org', 'localhost', true],
  ['another name, where the site is called by its IP address', 'shop.example.org', '127.0.0.1', undefined],
])('a certificate for %s', async (_, name, host, otherName) => {
  const server = createTls(makeCertificate([name], []), saying('HTTP/1.1 200 OK\r\n'));
  const address = (await place(server)).replace('127.0.0.1', host);
  const answer = await probeAddress(`https://${address}`);
  expect([answer.status, answer.otherName]).toEqual([200, otherName]);
});

test('a port is open or refuses, and https to plain http fails in the handshake', async () => {
  const server = createServer(saying('HTTP/1.1 400 Bad Request\r\n\r\n'));
  const address = await place(server);
  expect(await probeAddress(address)).toEqual({ address });
  expect(await probeAddress(`https://${address}`)).toMatchObject({ failure: 'handshake' });
  server.close();
  expect(await probeAddress(address)).toEqual({ address, failure: 'refused' });
});

test('the config refuses an address with a secret or of another form, and does not repeat it', () => {
  const problems = (address: unknown) =>
    JSON.stringify(systemsSchema.safeParse({ web: { shop: address } }).error?.issues);
  for (const address of ['https://olga:hunter2@shop.example.org', { address: 'https://shop.example.org/?t=hunter2' }]) {
    expect(problems(address)).toContain('must be without a user, a password');
    expect(problems(address)).not.toContain('hunter2');
  }
  for (const address of ['shop.example.org', 'ftp://shop.example.org', 'db:0', 'db:99999', 'http://a b'])
    expect(problems(address), address).toContain('must look like');
  for (const address of ['db.lan:5432', '[::1]:25', 'http://10.1.0.5:8080/health'])
    expect(problems(address), address).toBeUndefined();
});
