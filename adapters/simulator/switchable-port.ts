import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

/** Connections are refused, accepted and never served, or accepted and broken at once. */
export type PortOutage = 'refuse' | 'hang' | 'reset';

/** A TCP port that can stop answering and come back on the same number. */
export class SwitchablePort {
  readonly #host: string;
  readonly #onConnection: (socket: Socket) => void;
  readonly #sockets = new Set<Socket>();
  readonly #onCut = new Set<() => void>();
  #tcp: Server | undefined;
  #outage: PortOutage | undefined;
  #placeholder: Socket | undefined;
  #lastSwitch: Promise<void> = Promise.resolve();
  #port: number;

  /** Port 0 takes any free port and then keeps it. `onConnection` gets every connection while the port answers. */
  constructor(host: string, port: number, onConnection: (socket: Socket) => void) {
    this.#host = host;
    this.#port = port;
    this.#onConnection = onConnection;
  }

  get host(): string {
    return this.#host;
  }

  get port(): number {
    return this.#port;
  }

  get answers(): boolean {
    return this.#tcp !== undefined && !this.#outage;
  }

  /** Stopping and resuming are queued, so that they never overlap. */
  #enqueue(work: () => Promise<void>): Promise<void> {
    const done = this.#lastSwitch.then(work);
    this.#lastSwitch = done.catch(() => {});
    return done;
  }

  async listen(): Promise<void> {
    if (this.#tcp) return;
    this.#outage = undefined;
    const tcp = createServer({ noDelay: true }, (socket) => this.#accept(socket));
    this.#tcp = tcp;
    this.#placeholder?.destroy();
    await new Promise<void>((resolve, reject) => {
      tcp.once('error', (error) => {
        this.#tcp = undefined;
        reject(error);
      });
      tcp.listen(this.#port, this.#host, resolve);
    });
    this.#port = (tcp.address() as AddressInfo).port;
  }

  #accept(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    if (this.#outage === 'reset') socket.resetAndDestroy();
    else if (!this.#outage) this.#onConnection(socket);
  }

  /** Drops every connection without closing it properly. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
    for (const drop of this.#onCut) drop();
  }

  /** Lets work that has no socket end with the connections. */
  unlessCut<T>(work: Promise<T>): Promise<T | 'drop'> {
    const { promise, resolve, reject } = Promise.withResolvers<T | 'drop'>();
    const drop = () => resolve('drop');
    this.#onCut.add(drop);
    work.then(resolve, reject);
    return promise.finally(() => this.#onCut.delete(drop));
  }

  goDark(how: PortOutage): Promise<void> {
    return this.#enqueue(() => this.#stopAnswering(how));
  }

  async #stopAnswering(how: PortOutage): Promise<void> {
    this.#outage = how;
    this.cut();
    const tcp = this.#tcp;
    if (how !== 'refuse' || !tcp) return;
    this.#tcp = undefined;
    const closed = new Promise<void>((resolve) => tcp.close(() => resolve()));
    this.#holdNumber();
    await closed;
  }

  /**
   * The system would give a free number to the next program that asks for any port. A socket that is connected to
   * itself keeps the number taken, and all other connections are still refused.
   */
  #holdNumber(): void {
    const [host, port] = [this.#host, this.#port];
    this.#placeholder = connect({ host, port, localAddress: host, localPort: port }).unref();
    // Where the system allows no such socket, the number is free until the port comes back.
    this.#placeholder.on('error', () => undefined);
  }

  comeBack(): Promise<void> {
    return this.#enqueue(() => this.#resumeAnswering());
  }

  async #resumeAnswering(): Promise<void> {
    if (this.#outage) this.cut();
    this.#outage = undefined;
    await this.listen();
  }

  async close(): Promise<void> {
    this.cut();
    this.#placeholder?.destroy();
    const tcp = this.#tcp;
    this.#tcp = undefined;
    if (tcp) await new Promise<void>((resolve) => tcp.close(() => resolve()));
  }
}
