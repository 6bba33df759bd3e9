import { createServer, type Server } from 'node:https';
import { GIB } from '../../../src/core/byte-units.ts';
import { makeCertificate } from '../certificate.ts';
import type { SimulatedVolume } from '../cluster/state.ts';
import type { World } from '../cluster/world.ts';
import { SwitchablePort } from '../switchable-port.ts';
import { FLEET_DATASTORE } from './worlds.ts';

const TOTAL_BYTES = 90_000 * GIB;

const namespaceOf = (world: World): string => world.state.storages.get('pbs')?.place?.['namespace'] ?? '';
const backupsOf = (world: World): SimulatedVolume[] => world.volumes.filter(({ storage }) => storage === 'pbs');

/** A Proxmox Backup Server with one datastore and no jobs of its own. It holds what clusters put on their storage `pbs`. */
export class SimulatedBackupServer {
  readonly token = 'bascule@pbs!watch:11111111-2222-3333-4444-555555555555';
  readonly fingerprint: string;
  /** The share of the datastore that is in use. */
  used = 1 / 3;
  readonly #worlds: World[] = [];
  readonly #https: Server;
  readonly #port: SwitchablePort;

  constructor() {
    const { key, cert, fingerprint } = makeCertificate(['localhost'], ['127.0.0.1']);
    this.fingerprint = fingerprint;
    this.#https = createServer({ key, cert }, ({ url = '', headers }, response) => {
      const isKnown = headers.authorization === `PBSAPIToken=${this.token}`;
      response.writeHead(isKnown ? 200 : 401, { 'content-type': 'application/json' });
      response.end(isKnown ? JSON.stringify({ data: this.#answer(new URL(url, this.url)) }) : '');
    });
    this.#port = new SwitchablePort('127.0.0.1', 0, (socket) => this.#https.emit('connection', socket));
  }

  get port(): number {
    return this.#port.port;
  }

  get url(): string {
    return `https://127.0.0.1:${this.port}`;
  }

  listen(): Promise<void> {
    return this.#port.listen();
  }

  /** From now on the cluster sees the backups of the others that use its namespace. */
  serve(world: World): void {
    this.#worlds.push(world);
    world.foreignVolumes.set('pbs', () =>
      this.#usersOf(namespaceOf(world))
        .filter((other) => other !== world)
        .flatMap(backupsOf),
    );
  }

  /** Its API stops answering, or is back. The clusters notice nothing of that. */
  switchLine(on: boolean): Promise<void> {
    return on ? this.#port.comeBack() : this.#port.goDark('reset');
  }

  #usersOf(namespace: string): World[] {
    return this.#worlds.filter((world) => namespaceOf(world) === namespace);
  }

  #answer({ pathname, searchParams }: URL): unknown {
    if (pathname.endsWith('/datastore-usage')) {
      const used = Math.round(TOTAL_BYTES * this.used);
      return [{ store: FLEET_DATASTORE, total: TOTAL_BYTES, used, avail: TOTAL_BYTES - used }];
    }
    if (pathname.endsWith('/namespace'))
      return [...new Set(['', ...this.#worlds.map(namespaceOf)])].map((ns) => ({ ns }));
    if (!pathname.endsWith('/snapshots')) return [];
    return this.#usersOf(searchParams.get('ns') ?? '')
      .flatMap(backupsOf)
      .map(({ format, vmid, ctime, size, notes }) => ({
        'backup-type': format.replace('pbs-', ''),
        'backup-id': String(vmid),
        'backup-time': ctime,
        size,
        comment: notes,
        files: [{ filename: 'index.json.blob' }],
      }));
  }

  async close(): Promise<void> {
    this.#https.close();
    await this.#port.close();
  }
}
