import { type AddressInfo, createConnection, createServer } from 'node:net';

export interface ClosedPort {
  readonly port: number;
  free(): Promise<void>;
}

/**
 * A port of 127.0.0.1 that refuses every connection and belongs to the test, so that nobody else's program can be met:
 * the near end of a connection to ourselves, where nothing listens.
 */
export async function closedPort(): Promise<ClosedPort> {
  const server = createServer();
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const socket = createConnection((server.address() as AddressInfo).port, '127.0.0.1');
  await new Promise((done, failed) => socket.once('connect', done).once('error', failed));
  return {
    port: socket.localPort!,
    free: () =>
      new Promise((done) => {
        server.close(() => done());
        socket.destroy();
      }),
  };
}
