import { MINUTE } from '../../src/core/basics/time-units.ts';
import { type HungRead, storageOfSubject } from '../../src/core/cluster/hung-reads.ts';
import { NodeResource, StorageResource } from '../../src/core/pve/answers/resources.ts';
import { hasTrait } from '../../src/core/pve/storage-types.ts';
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

/** Proxmox shows the last report of pvestatd for five minutes, so only a later one is known to be fresh. */
export const REPORT_IS_FRESH_AFTER = 6 * MINUTE;

/** What the cluster last reported. The rows are read only when a read needs them. */
export class NodeReports {
  #rows = new Map<unknown, readonly unknown[]>();
  #at = 0;

  /** Takes an answer that has passed the gate. */
  take(path: string, data: unknown, at: number): void {
    if (path !== '/cluster/resources' || !Array.isArray(data)) return;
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
      const hasShare = activated.some(({ plugintype }) => hasTrait(plugintype, 'network-mount'));
      return { node, subject: 'storages', touches, group: hasShare ? 'shares' : undefined };
    }
    const { plugintype = '', status } = storages.find(({ storage }) => storage === id) ?? {};
    const subject = `storage/${id}`;
    const isBrief = plugintype === 'pbs' && query['content'] === 'snippets';
    const isShare = hasTrait(plugintype, 'network-mount');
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

  #isReported({ node, at }: HungRead): boolean {
    return this.#at - at >= REPORT_IS_FRESH_AFTER && this.node(node)?.status === 'online';
  }

  /** pvestatd has looked at the root disk since the last try. An uptime that has grown shows that sooner. */
  doesRootDiskAnswer(read: HungRead): boolean {
    return this.#isReported(read) || (this.node(read.node)?.uptime ?? 0) >= (read.uptime ?? Infinity) + 2 * MINUTE;
  }

  situationOf(read: HungRead, now: number): Omit<Situation, 'others' | 'person' | 'held'> {
    return {
      ...read,
      kind: this.#kindOf(read),
      age: now - read.at,
      hasRebooted: this.#hasRebooted(read),
      // Right after the bot's start, nothing is known to be back.
      isAway: this.#isAway(read) || (read.wasAway === true && this.#at <= read.at),
      isReported: this.#isReported(read),
    };
  }

  #kindOf({ node, subject }: HungRead): Situation['kind'] {
    if (!subject.startsWith('storage')) return 'other';
    const storage = this.#storages(node).find((row) => row.storage === storageOfSubject(subject));
    if (storage?.plugintype === 'pbs') return 'server';
    return hasTrait(storage?.plugintype, 'nas') ? 'other' : 'storage';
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
