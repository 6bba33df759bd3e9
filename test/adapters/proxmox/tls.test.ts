import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ProxmoxClient, type ProxmoxEvent } from '../../../adapters/proxmox/client.ts';
import { nameCheck } from '../../../adapters/proxmox/tls.ts';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';
import { Failed } from '../../../src/core/failure.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { connect, read, replay, token, write } from '../../support/fakes/proxmox-connection.ts';
import { json } from '../../support/fakes/proxmox-recordings.ts';

describe('certificates', () => {
  test('with another fingerprint end the connection before a byte of the request is sent', async () => {
    const server = await replay();
    const events: ProxmoxEvent[] = [];
    const client = connect([server], { fingerprints: ['ab'.repeat(32)] }, (event) => events.push(event));
    for (const failure of [await failureOf(client.get(read)), await failureOf(client.send(write))]) {
      expect(failure).toMatchObject({ kind: 'unavailable', sent: 'no' });
      expect(failure.why).toContain(server.certificate.fingerprint);
      expect(failure.why).toContain(Array(32).fill('AB').join(':'));
    }
    await expect.poll(() => server.connections).toBe(2);
    expect(server.received).toBe('');
    expect(events).toContainEqual({ kind: 'pin-mismatch', url: server.url, seen: server.certificate.fingerprint });
  });

  test('may be pinned in any spelling, one of several', async () => {
    const server = await replay(() => json({ data: 'yes' }));
    const hex = server.certificate.fingerprint.replaceAll(':', '').toLowerCase();
    for (const spelling of [hex, `SHA256:${hex}`, server.certificate.fingerprint])
      expect((await connect([server], { fingerprints: ['00'.repeat(32), spelling] }).get(read)).data).toBe('yes');
  });

  test('of an unknown authority are refused, also without a pin', async () => {
    const server = await replay();
    const failure = await failureOf(connect([server], {}).send(write));
    expect(failure).toMatchObject({ kind: 'unavailable', sent: 'no' });
    // So the certificates of every new cluster are.
    expect(failure.why).toContain('an unknown authority');
    expect(failure.next).toContain('set fingerprints: or ca: of the cluster in the config');
    expect(server.received).toBe('');
  });

  test('are accepted under the given authority', async () => {
    const server = await replay(() => json({ data: 'yes' }));
    expect((await connect([server], { ca: server.certificate.cert }).get(read)).data).toBe('yes');
  });

  test('of another server are refused under the given authority', async () => {
    const [server, other] = [await replay(), await replay()];
    expect(await failureOf(connect([server], { ca: other.certificate.cert }).get(read))).toMatchObject({ sent: 'no' });
    expect(server.received).toBe('');
  });

  test('a text that is no fingerprint is refused at once', () => {
    expect(() => connect([{ url: 'https://ovh1:8006' }], { fingerprints: ['AA:BB'] })).toThrow(Failed);
  });
});

test.each([
  ['192.0.2.11', 'DNS:pve1.example.org', true],
  ['192.0.2.11', 'DNS:pve2.example.org', false],
  ['192.0.2.11', 'IP Address:192.0.2.11', false],
  ['192.0.2.13', 'DNS:pve1.example.org', false],
  ['192.0.2.13', 'IP Address:192.0.2.13', true],
])('with certificateNames, %s may show a certificate for %s: %s', (host, subjectaltname, isAccepted) => {
  const { checkServerIdentity } = nameCheck(host, {
    '192.0.2.11': 'pve1.example.org',
    '192.0.2.12': 'pve2.example.org',
  });
  const error = checkServerIdentity(host, { subject: {}, subjectaltname } as PeerCertificate);
  expect(error?.message).toEqual(isAccepted ? undefined : expect.stringContaining('does not match'));
});

const ours = makeCertificate(['localhost'], ['127.0.0.1']);
const another = makeCertificate(['localhost'], ['127.0.0.1']);

test.for(['TLSv1.2', 'TLSv1.3'] as const)(
  'a session of %s is resumed with the pinned server, and never with one that took its place',
  async (maxVersion) => {
    const resumed: boolean[] = [];
    const server = createServer({ key: ours.key, cert: ours.cert, maxVersion }, (request, response) => {
      resumed.push((request.socket as TLSSocket).isSessionReused());
      response.writeHead(200, { connection: 'close' }).end('{"data":1}');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const urls = [`https://127.0.0.1:${(server.address() as AddressInfo).port}`];
    const client = new ProxmoxClient({ name: 'off', urls, token, tls: { fingerprints: [ours.fingerprint] } });
    onTestFinished(() => client.close().then(() => void server.close()));
    for (let count = 0; count < 3; count++) await client.get(read);
    expect(resumed).toEqual([false, true, true]);

    server.setSecureContext({ key: another.key, cert: another.cert, maxVersion, ticketKeys: randomBytes(48) });
    for (let count = 0; count < 3; count++) await expect(client.get(read)).rejects.toThrow(another.fingerprint);
    expect(resumed).toHaveLength(3);
  },
);
