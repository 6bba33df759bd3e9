import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { connectPbs } from '../../../adapters/proxmox/pbs.ts';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';
import { MIB } from '../../../src/core/basics/byte-units.ts';
import { systemClock } from '../../../src/core/clock.ts';

test.each([
  [20, { status: 200, data: [] }],
  [65, { status: 0, isTooLarge: true, error: expect.stringContaining('limit of 64 MiB') }],
])('a list of %d MiB is read, or refused with the limit', async (size, answer) => {
  const { key, cert, fingerprint } = makeCertificate(['localhost'], ['127.0.0.1']);
  const server = createServer({ key, cert }, (_, response) => response.end('{"data":[]}'.padEnd(size * MIB)));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const pbs = connectPbs({
    name: 'vault',
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    token: 'bascule@pbs!watch:secret',
    tls: { fingerprints: [fingerprint] },
    clock: systemClock,
  });
  onTestFinished(async () => {
    await pbs.close();
    server.closeAllConnections();
    server.close();
  });
  expect(await pbs.read('/admin/datastore/main/snapshots', { isSlow: true })).toMatchObject(answer);
});
