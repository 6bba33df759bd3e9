import type { AddressInfo, Server } from 'node:net';

/** Resolves with the port, which the system chooses if `port` is 0. It rejects if the address cannot be had. */
export async function listen(server: Server, host: string, port: number): Promise<number> {
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(port, host, resolve));
  return (server.address() as AddressInfo).port;
}
