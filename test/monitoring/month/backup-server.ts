import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';

/** The answers of a Proxmox Backup Server that the bot reads, over HTTPS. */
export class BackupServer {
  readonly token = 'bascule@pbs!watch:11111111-2222-3333-4444-555555555555';
  readonly fingerprint: string;
  readonly #server: Server;
  readonly #now: () => number;
  #tasks: { upid: string; starttime: number; endtime: number; status: string }[] = [];
  #count = 0;
  used = 0.4;

  constructor(now: () => number) {
    this.#now = now;
    const { key, cert, fingerprint } = makeCertificate(['localhost'], ['127.0.0.1']);
    this.fingerprint = fingerprint;
    this.#server = createServer({ key, cert }, ({ url, headers }, response) => {
      const good = headers.authorization === `PBSAPIToken=${this.token}`;
      response.writeHead(good ? 200 : 401, { 'content-type': 'application/json' });
      response.end(good ? JSON.stringify({ data: this.#answer(String(url)) }) : '');
    });
  }

  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  #answer(url: string): unknown {
    const total = 4_000_000_000_000;
    const used = total * this.used;
    if (url.includes('/status/datastore-usage')) return [{ store: 'vault', total, used, avail: total - used }];
    if (url.includes('/admin/datastore/vault/namespace')) return [{ ns: '' }];
    if (url.includes('/admin/datastore/vault/groups')) return [];
    const since = Number(/since=(\d+)/.exec(url)?.[1] ?? 0);
    return this.#tasks.filter(({ starttime }) => starttime >= since).toReversed();
  }

  /** A task that has just ended: `prunejob`, `vault:s-prune`. */
  did(type: string, id: string, seconds: number, status = 'OK'): void {
    const endtime = Math.floor(this.#now() / 1000);
    const starttime = endtime - seconds;
    this.#count += 1;
    const hex = (value: number, digits = 8) => value.toString(16).toUpperCase().padStart(digits, '0');
    const worker = id.replaceAll(':', '\\x3a');
    const upid = `UPID:vault:${hex(700 + this.#count)}:${hex(9000 + this.#count)}:${hex(this.#count)}:${hex(starttime)}:${type}:${worker}:root@pam:`;
    this.#tasks = [...this.#tasks.slice(-500), { upid, starttime, endtime, status }];
  }

  close(): Promise<void> {
    this.#server.closeAllConnections();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }
}
