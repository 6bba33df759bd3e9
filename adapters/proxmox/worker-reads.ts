import { MINUTE } from '../../src/core/basics/time-units.ts';
import { type HungRead, storageOfSubject } from '../../src/core/cluster/hung-reads.ts';
import { NodeResource, StorageResource } from '../../src/core/pve/answers/resources.ts';
import { TaskRow } from '../../src/core/pve/answers/tasks.ts';
import type { ApiParams } from './http.ts';
import type { Situation } from './worker-rules.ts';

/** Says which reads can hold a worker of pvedaemon for good, and what shows that one has let go (PVE 9.2, source). */

export interface WorkerRead {
  readonly node: string;
  readonly subject: string;
  /** Its subject, and all others that it waits for too. */
  readonly touches: readonly string[];
  /** It only activates a Backup Server, which Proxmox gives up after 7 s. So it may run beside a list of that server. */
  readonly isBrief?: boolean;
  /** It goes to a share that pvestatd no longer reports, and so probably hangs. */
  readonly isSuspect?: boolean;
  /** The reads of one group tend to be slow together. */
  readonly group?: 'own disks' | 'shares';
}

const DISK_SUBJECTS: Readonly<Record<string, readonly [string, ...string[]]>> = {
  zfs: ['zfs'],
  lvmthin: ['lvm'],
  smart: ['smart'],
  list: ['disks', 'zfs', 'lvm'],
};
const KIND_OF_STORAGE: Readonly<Record<string, Situation['kind']>> = { nfs: 'share', cifs: 'share', pbs: 'server' };
const SHARES = ['nfs', 'cifs', 'cephfs', 'glusterfs'];

/** Proxmox shows the last report of pvestatd for five minutes, so only a later one is known to be fresh. */
export const REPORT_IS_FRESH_AFTER = 6 * MINUTE;
/** A shorter backup does not explain a slow storage. A storage may also stay busy for this long after one. */
const LONG_BACKUP = 10 * MINUTE;

/** What the cluster last reported. The rows are read only when a read needs them. */
export class NodeReports {
  #rows = new Map<unknown, readonly unknown[]>();
  #at = 0;
  #tasks: readonly unknown[] = [];
  readonly #loads = new Map<string, { waiting: number; calmSince: number | undefined }>();

  /** Takes an answer that has passed the gate. */
  take(path: string, data: unknown, at: number): void {
    if (!Array.isArray(data)) return;
    if (path === '/cluster/tasks') this.#tasks = data.filter((row) => row?.type === 'vzdump');
    if (path !== '/cluster/resources') return;
    const rows = data.filter((row) => row?.type === 'storage' || row?.type === 'node');
    this.#rows = Map.groupBy(rows, (row) => row.node);
    this.#at = at;
  }

  /** Returns how many processes wait in the kernel: the load average counts these, and those that use the CPU. */
  takeLoad(node: string, load: number | undefined, at: number): number | undefined {
    const { cpu = 0, maxcpu = 0 } = this.node(node) ?? {};
    const { calmSince = at } = this.#loads.get(node) ?? {};
    this.#loads.delete(node);
    if (load === undefined) return undefined;
    const waiting = load - cpu * maxcpu;
    this.#loads.set(node, { waiting, calmSince: waiting < 0.5 ? calmSince : undefined });
    return waiting;
  }

  node(name: string): NodeResource | undefined {
    const row = this.#rows.get(name)?.find((one) => (one as { type: unknown }).type === 'node');
    return NodeResource.safeParse(row).data;
  }

  #storages(node: string): StorageResource[] {
    return (this.#rows.get(node) ?? []).flatMap((row) => StorageResource.safeParse(row).data ?? []);
  }

  /** Ceph's reads give up after 5 s, and a download runs in a task of its own, so neither is among these. */
  workerReadOf(path: string, query: ApiParams): WorkerRead | undefined {
    const [, node, area, rest = ''] =
      /^\/nodes\/([^/]+)\/(disks|storage|syslog|vzdump)(?:\/([^/]+)|$)/.exec(path) ?? [];
    if (node === undefined) return undefined;
    if (area === 'syslog') return { node, subject: 'journal', touches: ['journal'] };
    if (area === 'disks') {
      const touches = DISK_SUBJECTS[rest] ?? ['disks'];
      return { node, subject: touches[0], touches, group: 'own disks' };
    }
    if (area === 'vzdump' && rest !== 'extractconfig') return undefined;
    const id = area === 'vzdump' ? String(query['volume']).replace(/:.*/s, '') : rest;
    const storages = this.#storages(node);
    // The list of storages, and the status of any one, activate all that take the content which is asked for.
    if (id === '' || path.endsWith('/status')) {
      const kind = query['content'];
      const activated = storages.filter(({ content }) => !kind || content.split(',').includes(String(kind)));
      const touches = ['storages', ...activated.map((row) => `storage/${row.storage}`)];
      const hasShare = activated.some(({ plugintype = '' }) => SHARES.includes(plugintype));
      return { node, subject: 'storages', touches, group: hasShare ? 'shares' : undefined };
    }
    const { plugintype = '', status } = storages.find(({ storage }) => storage === id) ?? {};
    const subject = `storage/${id}`;
    const isBrief = plugintype === 'pbs' && query['content'] === 'snippets';
    const isShare = SHARES.includes(plugintype);
    const ownGroup = id === 'local' ? 'own disks' : undefined;
    return {
      node,
      subject,
      touches: [subject],
      isBrief,
      isSuspect: isShare && status !== 'available',
      group: isShare ? 'shares' : ownGroup,
    };
  }

  #isAway({ node, path, query }: HungRead): boolean {
    const touches = this.workerReadOf(path, query)?.touches ?? [];
    return this.#storages(node).some((row) => row.status !== 'available' && touches.includes(`storage/${row.storage}`));
  }

  isReported({ node, at }: HungRead): boolean {
    return this.#at - at >= REPORT_IS_FRESH_AFTER && this.node(node)?.status === 'online';
  }

  situationOf(read: HungRead, now: number): Omit<Situation, 'others' | 'person' | 'held'> {
    const isReported = this.isReported(read);
    const { waiting, calmSince = now } = (isReported && this.#loads.get(read.node)) || {};
    const backups = this.#tasks.flatMap((row) => TaskRow.safeParse(row).data ?? []);
    const ends = backups.flatMap(({ starttime = now, endtime = now }) =>
      starttime <= read.at && read.at <= endtime + LONG_BACKUP && endtime - starttime >= LONG_BACKUP ? endtime : [],
    );
    return {
      ...read,
      kind: this.#kindOf(read),
      age: now - read.at,
      hasRebooted: this.#hasRebooted(read),
      // Right after the bot's start, nothing is known to be back.
      isAway: this.#isAway(read) || (read.wasAway === true && this.#at <= read.at),
      isReported,
      waiting,
      calmFor: now - Math.max(calmSince, read.at + REPORT_IS_FRESH_AFTER),
      sinceBackup: ends.length > 0 ? now - Math.max(...ends) : undefined,
      isBackupRunning: backups.some(({ node, endtime }) => node === read.node && endtime === undefined),
    };
  }

  #kindOf({ node, subject }: HungRead): Situation['kind'] {
    if (subject === 'zfs' || subject === 'journal') return subject;
    if (!subject.startsWith('storage')) return 'drives';
    const storage = this.#storages(node).find((row) => row.storage === storageOfSubject(subject));
    return KIND_OF_STORAGE[storage?.plugintype ?? ''] ?? 'storage';
  }

  /** A node that has left the cluster counts too. An uptime stands still while pvestatd hangs. */
  #hasRebooted({ node, at, uptime: before = 0 }: HungRead): boolean {
    if (this.#at <= at) return false;
    const row = this.node(node);
    if (!row) return this.#rows.size > 0;
    if (!row.uptime) return false;
    return row.uptime < before || this.#at - row.uptime > at + REPORT_IS_FRESH_AFTER;
  }
}
