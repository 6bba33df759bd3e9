import { once } from 'node:events';
import { createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';

/** A proxy on loopback that passes each request to the next of `nodes`, which a test may change. It ends with the test. */
export async function openLoadBalancer(simulator: Simulator, nodes: string[]) {
  const own = makeCertificate(['localhost'], ['127.0.0.1']);
  let turn = 0;
  const server = createServer(own, (incoming, outgoing) => {
    const url = new URL(incoming.url ?? '/', simulator.url(nodes[turn++ % nodes.length]!));
    const headers = { ...incoming.headers, host: 'localhost' };
    const passed = request(url, { method: incoming.method, headers, ca: simulator.authority, agent: false }, (answer) =>
      answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.statusMessage, answer.headers)),
    );
    incoming.pipe(passed.on('error', () => outgoing.destroy()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, fingerprint: own.fingerprint };
}
