import { MINUTE } from '../../src/core/basics/time-units.ts';
import { type HungRead, heldWorkers, MAX_HELD_WORKERS, storageOfSubject } from '../../src/core/cluster/hung-reads.ts';
import { NodeResource, StorageResource } from '../../src/core/pve/answers/resources.ts';
import type { ApiParams } from './http.ts';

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
}

/**
 * - `ended`: the workers are free again.
 * - `likely`: they probably are, so one more try is made even if the node seems to have none to spare.
 * - `possible`: nothing shows a hang, so one more try is made if a worker is left after it.
 */
export type RecoverySign = 'ended' | 'likely' | 'possible' | undefined;

const DISK_SUBJECTS: Readonly<Record<string, readonly [string, ...string[]]>> = {
  zfs: ['zfs'],
  lvmthin: ['lvm'],
  smart: ['smart'],
  list: ['disks', 'zfs', 'lvm'],
};
const SHARES = ['nfs', 'cifs', 'cephfs', 'glusterfs'];

/** Proxmox shows the last report of pvestatd for five minutes, so only a later one is known to be fresh. */
const REPORT_IS_FRESH_AFTER = 6 * MINUTE;
/** Proxmox gives a Backup Server 120 s for a list, after 7 s to activate it. */
const BACKUP_SERVER_LIMIT = 130;

/** What pvestatd last reported. The rows are read only when a read needs them. */
export class NodeReports {
  #rows = new Map<unknown, readonly unknown[]>();
  #at = 0;

  /** Takes the answer of `/cluster/resources`. */
  take(data: unknown, at: number): void {
    if (!Array.isArray(data)) return;
    const rows = data.filter((row) => row?.type === 'storage' || row?.type === 'node');
    this.#rows = Map.groupBy(rows, (row) => row.node);
    this.#at = at;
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
      return { node, subject: touches[0], touches };
    }
    if (area === 'vzdump' && rest !== 'extractconfig') return undefined;
    const id = area === 'vzdump' ? String(query['volume']).replace(/:.*/s, '') : rest;
    const storages = this.#storages(node);
    // The list of storages, and the status of any one, activate all that take the content which is asked for.
    if (id === '' || path.endsWith('/status')) {
      const kind = query['content'];
      const activated = storages.filter(({ content }) => !kind || content.split(',').includes(String(kind)));
      return { node, subject: 'storages', touches: ['storages', ...activated.map((row) => `storage/${row.storage}`)] };
    }
    const { plugintype = '', status } = storages.find(({ storage }) => storage === id) ?? {};
    const subject = `storage/${id}`;
    const isBrief = plugintype === 'pbs' && query['content'] === 'snippets';
    return {
      node,
      subject,
      touches: [subject],
      isBrief,
      isSuspect: SHARES.includes(plugintype) && status !== 'available',
    };
  }

  /** Whether pvestatd has stopped reporting a storage that the read waits for. */
  isAway({ node, path, query }: HungRead): boolean {
    const touches = this.workerReadOf(path, query)?.touches ?? [];
    return this.#storages(node).some((row) => row.status !== 'available' && touches.includes(`storage/${row.storage}`));
  }

  /** `held` is how many workers the node program has just seen waiting. */
  signOf(read: HungRead, now: number, held: number | undefined, all: readonly HungRead[]): RecoverySign {
    const { node, subject, at, workers, wasCutOff } = read;
    const hasTriedTwice = workers >= MAX_HELD_WORKERS;
    if (this.#hasRebooted(read) || (held === 0 && read.wasHeld)) return 'ended';
    const storage = this.#storages(node).find((row) => row.storage === storageOfSubject(subject));
    if (!held && storage?.plugintype === 'pbs') return now - at >= BACKUP_SERVER_LIMIT ? 'ended' : undefined;
    if (held === 0 && (wasCutOff !== false || !hasTriedTwice)) return 'likely';
    if (this.isAway(read) || (held ?? 0) >= MAX_HELD_WORKERS) return undefined;
    if (read.wasAway && this.#at > at) return 'ended';
    if (hasTriedTwice) return undefined;
    const isOfStorage = subject.startsWith('storage');
    const isReported = isOfStorage && this.#at - at >= REPORT_IS_FRESH_AFTER;
    // A worker that hangs takes along the reads that it has accepted in the same instant.
    if (held) return held < heldWorkers(all, node) && isReported ? 'likely' : undefined;
    if (all.every((other) => other.node !== node || other.wasCutOff)) return 'likely';
    return isReported || wasCutOff || !isOfStorage ? 'possible' : undefined;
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
