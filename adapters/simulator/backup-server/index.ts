import type { IncomingMessage } from 'node:http';
import { createServer, type Server } from 'node:https';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { makeCertificate } from '../certificate.ts';
import { realClock } from '../cluster/clock.ts';
import type { SimulatorClock } from '../cluster/types.ts';
import type { World } from '../cluster/world.ts';
import { SwitchablePort } from '../switchable-port.ts';
import { PBS_TOKEN_ID, PbsAccess, PbsRefusal } from './access.ts';
import { answerPbsRequest } from './api.ts';
import { SimulatedDatastore } from './datastore.ts';
import { PbsJobs } from './jobs.ts';

export interface BackupServerOptions {
  readonly clock?: Pick<SimulatorClock, 'now'>;
  /** The lines that made the token, such as those that `bascule init` prints. */
  readonly tokenLines: string;
  /** Default: `main`. */
  readonly datastores?: readonly string[];
}

/** The part of a Proxmox Backup Server's API that the bot reads, modelled on recordings of version 4.1. */
export class SimulatedBackupServer {
  readonly token = `${PBS_TOKEN_ID}:11111111-2222-3333-4444-555555555555`;
  readonly fingerprint: string;
  readonly access = new PbsAccess();
  readonly jobs: PbsJobs;
  readonly datastores: SimulatedDatastore[];
  readonly remotes: { name: string; host: string; port?: number; fingerprint?: string }[] = [];
  /** Lists garbage collections as version 4.1 did. By default it does so as 4.2.14 does. */
  asRecorded = false;
  readonly #https: Server;
  readonly #port: SwitchablePort;

  constructor({ clock = realClock, tokenLines, datastores = ['main'] }: BackupServerOptions) {
    this.access.run(tokenLines);
    this.datastores = datastores.map((name) => new SimulatedDatastore(name));
    this.jobs = new PbsJobs(
      () => Math.floor(toSeconds(clock.now())),
      (name) => this.datastore(name),
    );
    const { key, cert, fingerprint } = makeCertificate(['localhost'], ['127.0.0.1']);
    this.fingerprint = fingerprint;
    this.#https = createServer({ key, cert }, (request, response) => {
      try {
        const body = JSON.stringify(this.#answer(request));
        response.writeHead(200, { 'content-type': 'application/json' }).end(body);
      } catch (error) {
        if (!(error instanceof PbsRefusal)) throw error;
        response.writeHead(error.status).end(error.message);
      }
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

  /** Without a name it returns the first. */
  datastore(name?: string): SimulatedDatastore {
    const datastore = this.datastores.find((each) => each.name === (name ?? each.name));
    if (!datastore) throw new Error(`the simulated Backup Server has no datastore ${name}`);
    return datastore;
  }

  /** Points a cluster's storage to this server. It keeps its datastore and namespace, if it names them. */
  serve(world: World, storageId = 'pbs'): void {
    const storage = world.state.storages.get(storageId);
    if (!storage) throw new Error(`this world has no storage ${storageId}`);
    const datastore = this.datastore(storage.place?.['datastore']);
    const address = { server: '127.0.0.1', port: String(this.port), fingerprint: this.fingerprint };
    storage.place = { ...storage.place, ...address, datastore: datastore.name };
    datastore.serve({ world, storage });
  }

  /** Its API stops answering, or is back. The clusters notice nothing of that. */
  switchLine(on: boolean): Promise<void> {
    return on ? this.#port.comeBack() : this.#port.goDark('reset');
  }

  #answer({ url = '', headers }: IncomingMessage): object {
    if (headers.authorization !== `PBSAPIToken=${this.token}`)
      throw new PbsRefusal(401, 'authentication failed - invalid credentials');
    if (this.access.isExpired)
      throw new PbsRefusal(401, 'authentication failed - user account or token disabled or expired.');
    return answerPbsRequest(this, new URL(url, this.url));
  }

  async close(): Promise<void> {
    this.#https.close();
    await this.#port.close();
  }
}
