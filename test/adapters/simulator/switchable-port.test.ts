import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { SwitchablePort } from '../../../adapters/simulator/switchable-port.ts';

const HOST = '127.0.0.1';

test.skipIf(process.platform !== 'linux')('a port that refuses keeps its number, and answers on it again', async () => {
  const port = new SwitchablePort(HOST, 0, (socket) => socket.end('here'));
  onTestFinished(() => port.close());
  await port.listen();
  const ask = async () => String(await once(connect(port.port, HOST), 'data'));
  const address = `0100007F:${port.port.toString(16).toUpperCase().padStart(4, '0')}`;
  for (let outage = 0; outage < 3; outage += 1) {
    await port.goDark('refuse');
    await expect(ask()).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    // The state 01 is an established connection.
    expect(readFileSync('/proc/net/tcp', 'utf8')).toContain(`${address} ${address} 01`);
    await port.comeBack();
    expect(await ask()).toBe('here');
  }
});
