import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { ProxmoxClient } from '../../../adapters/proxmox/client.ts';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';
import { read, token } from '../../support/fakes/proxmox-connection.ts';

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
