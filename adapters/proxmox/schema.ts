import { z } from 'zod';
import { readerOf } from '../../src/core/compiled-schema.ts';
import { Failed } from '../../src/core/failure.ts';
import { inSlices } from '../../src/core/slices.ts';
import type { Attempt } from './errors.ts';
import { unreadable } from './errors.ts';

/**
 * What we read of Proxmox's answers, and nothing else. Numbers arrive as numbers or text, booleans as 1, "1", "",
 * true or not at all, and keys only when set, so every field reads all of these.
 */

function toNumber(value: unknown): number | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? value : undefined;
  if (typeof value !== 'string' || !/^-?\d+(\.\d+)?(e[+-]?\d+)?$/i.test(value.trim())) return undefined;
  return Number(value);
}

function toText(value: unknown): string | undefined {
  if (typeof value === 'string') return value;
  return typeof value === 'number' ? String(value) : undefined;
}

/** Not `transform`, which makes four objects for each value: 29 MB for a list of 10,000 guests (zod 4.6). */
const readBy = <T>(read: (value: unknown) => T | undefined) =>
  z.unknown().overwrite(read).optional() as z.ZodType<T | undefined>;

const number = readBy(toNumber);
const text = readBy(toText);
/** Only 1, "1" and true are true: `Boolean("0")` would be as well. */
const flag = z
  .unknown()
  .optional()
  .transform((value) => value === 1 || value === '1' || value === true);
const needNumber = number.refine((value) => value !== undefined, 'no number').transform((value) => value as number);
const needText = text
  .refine((value) => value !== undefined && value !== '', 'no text')
  .transform((value) => value as string);
const vmid = needNumber.refine((value) => Number.isInteger(value) && value > 0, 'no vmid');

export const Version = z.object({ version: needText });

/** The rows of `rrddata`, of a guest or of a node. */
export const History = z.array(
  z.object({
    time: needNumber,
    cpu: number,
    maxcpu: number,
    mem: number,
    maxmem: number,
    memused: number,
    memtotal: number,
    disk: number,
    maxdisk: number,
    rootused: number,
    roottotal: number,
    diskread: number,
    diskwrite: number,
    netin: number,
    netout: number,
  }),
);

export const ClusterStatus = z.array(
  z.object({ type: needText, name: text, quorate: flag, online: flag, local: flag, ip: text }),
);

/** All values are strings. */
export const ClusterNodes = z.array(z.object({ node: text, name: text, quorum_votes: number, ring0_addr: text }));

/** Corosync's own names, also some with blanks in them; empty when there is no QDevice. */
export const Qdevice = z.object({ State: text, Algorithm: text });

/** Rows of nodes, guests and storages mixed; `read` below keeps what each needs. */
export const Resources = z.array(
  z
    .object({
      type: needText,
      node: text,
      status: text,
      vmid: number,
      name: text,
      tags: text,
      pool: text,
      lock: text,
      hastate: text,
      template: flag,
      cpu: number,
      maxcpu: number,
      mem: number,
      maxmem: number,
      disk: number,
      maxdisk: number,
      uptime: number,
    })
    .refine((row) => !isGuest(row.type) || (row.vmid !== undefined && row.node !== undefined), 'a guest without vmid')
    .refine((row) => row.type !== 'node' || row.node !== undefined, 'a node without name'),
);
export type ResourceRow = z.output<typeof Resources>[number];

const isGuest = (type: string) => type === 'lxc' || type === 'qemu';

/** kernel: `current-kernel.release`; load averages arrive as text. */
export const NodeStatus = z.object({
  pveversion: text,
  kversion: text,
  'current-kernel': z.object({ release: text }).nullish().catch(undefined),
  loadavg: z.array(z.unknown()).nullish().catch(undefined),
  rootfs: z.object({ used: number, total: number }).nullish().catch(undefined),
  cpuinfo: z.object({ model: text }).nullish().catch(undefined),
});

export const MigrationAbilities = z.object({ 'has-dbus-vmstate': flag });

/** Not set: 4 (PVE 8.4 and 9.2). */
export const Options = z.object({ max_workers: z.coerce.number().int().positive().catch(4) });

/** One row for each card. */
export const GuestCards = z.array(z.object({ vmid }));

/** Epoch seconds. */
export const NodeTime = z.object({ time: needNumber });

export const Storages = z.array(
  z.object({
    storage: needText,
    type: text,
    content: text,
    shared: flag,
    active: flag,
    avail: number,
    total: number,
  }),
);

const place = z.object({ storage: needText, type: text, content: text, shared: flag, 'encryption-key': text });
/** By the names of `pvesm add`. */
export const PLACE_KEYS = [
  'server',
  'export',
  'share',
  'path',
  'port',
  'datastore',
  'namespace',
  'username',
  'fingerprint',
  'options',
] as const;
export const StorageConfig = z.array(
  place
    .extend({ pool: text })
    .extend(
      Object.fromEntries(PLACE_KEYS.map((key) => [key, text])) as Record<(typeof PLACE_KEYS)[number], typeof text>,
    ),
);

export const Content = z.array(
  z.object({
    volid: needText,
    content: text,
    vmid: number,
    ctime: number,
    size: number,
    notes: text,
    protected: flag,
    verification: z.object({ state: text }).nullish().catch(undefined),
  }),
);

/** `location` is where it is downloaded from; `section` is `system` for plain distributions. */
export const Appliances = z.array(z.object({ template: needText, location: text, section: text }));

/** `vmid` and `exclude` are comma-separated. */
export const BackupJobs = z.array(
  z.object({
    id: needText,
    type: text,
    enabled: number,
    schedule: text,
    storage: text,
    compress: text,
    all: flag,
    pool: text,
    vmid: text,
    exclude: text,
    node: text,
    comment: text,
    'next-run': number,
    remove: number,
    'prune-backups': z.union([z.string(), z.record(z.string(), z.unknown())]).optional(),
  }),
);

/** `filepath` is base64 of the whole path; size and mtime come with files only. */
export const BackupFiles = z.array(z.object({ filepath: needText, type: text, size: number, mtime: number }));

/** The text of a configuration file. */
export const BackupConfig = needText;

const lines = z.array(z.string()).optional().catch(undefined);
export const Interfaces = z.array(z.object({ address: text, address6: text, options: lines, options6: lines }));

export const Bridges = z.array(z.object({ iface: needText, type: text }));

export const Vnets = z.array(z.object({ vnet: needText, zone: needText }));

const names = z.array(needText).catch([]);
const objectedNodes = z
  .record(
    z.string(),
    z.object({
      unavailable_storages: names,
      'unavailable-resources': names,
      'blocking-ha-resources': z.array(z.unknown()).catch([]),
    }),
  )
  .catch({});

/** The answer for a container has only the nodes, and spells their key with hyphens. */
export const MovePrecondition = z.object({
  local_resources: names,
  'mapped-resource-info': z.record(z.string(), z.object({ 'live-migration': flag })).catch({}),
  not_allowed_nodes: objectedNodes,
  'not-allowed-nodes': objectedNodes,
});

export const ReplicationJobs = z.array(replicationJob());
export const OneReplicationJob = replicationJob();
export type ReplicationJobRow = z.output<typeof OneReplicationJob>;

function replicationJob() {
  return z.object({
    id: needText,
    guest: number,
    source: text,
    target: text,
    schedule: text,
    disable: flag,
    comment: text,
    rate: number,
    remove_job: text,
  });
}

export const OneReplicationState = z.object({
  id: needText,
  guest: number,
  source: text,
  target: text,
  last_sync: number,
  last_try: number,
  next_sync: number,
  fail_count: number,
  error: text,
  duration: number,
  pid: number,
});
export const ReplicationStates = z.array(OneReplicationState);

export const HaRows = z.array(
  z.object({
    type: text,
    sid: text,
    node: text,
    crm_state: text,
    state: text,
    request_state: text,
    status: text,
    'armed-state': text,
  }),
);

export const HaManagerStatus = z.object({
  manager_status: z
    .object({ service_status: z.record(z.string(), z.object({ maintenance_node: text })).optional() })
    .optional(),
});

export const HaResources = z.array(z.object({ sid: needText, group: text, failback: number }));

/** `nodes` as `ovh1:2,ovh2`, `resources` as `ct:103,vm:200`. */
export const HaRules = z.array(
  z.object({ rule: needText, type: text, resources: text, nodes: text, strict: flag, affinity: text, disable: flag }),
);

export const HaGroups = z.array(z.object({ group: needText, nodes: text, restricted: flag, nofailback: flag }));

export const NodeGuests = z.array(z.object({ vmid: number, status: text }));

export const GuestStatus = z.object({
  status: text,
  qmpstatus: text,
  name: text,
  tags: text,
  lock: text,
  template: flag,
  cpus: number,
  mem: number,
  maxmem: number,
  disk: number,
  maxdisk: number,
  uptime: number,
  pid: number,
  ha: z.object({ managed: flag, state: text }).nullish().catch(undefined),
});

/** The raw lines of a container come as a list of pairs, and become the lines that its file has. */
function rawLines(pairs: unknown): string | undefined {
  if (!Array.isArray(pairs)) return undefined;
  return pairs
    .filter(Array.isArray)
    .map(([key, value]) => `${toText(key) ?? ''}: ${toText(value) ?? ''}`)
    .join('\n');
}

/** Property strings by key; the keys are open (net0, mp3, scsi1 …). Other values than text and numbers are dropped. */
export const GuestConfig = z.record(z.string(), z.unknown()).transform((raw) => {
  const entries = Object.entries(raw).map(([key, value]) => [key, (key === 'lxc' ? rawLines : toText)(value)] as const);
  return Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== undefined));
});

/** `delete` is 1, or 2 when forced. */
export const Pending = z.array(z.object({ key: needText, value: text, pending: text, delete: number }));

/** Its last row is `current`, which is no snapshot but the guest as it is. */
export const SnapshotRows = z.array(
  z.object({ name: needText, snaptime: number, description: text, parent: text, snapstate: text, vmstate: flag }),
);

/** Older releases of Ceph list their monitors, newer ones count them. */
export const CephPools = z.array(
  z.object({ pool_name: needText, size: number, min_size: number, crush_rule_name: text }),
);

export const CephMap = needText;

export const CephFlag = z.literal([0, 1, '0', '1', false, true]).transform((said) => Number(said) === 1);

export const CephStatus = z.object({
  health: z
    .object({ checks: z.object({ OSD_DOWN: z.object({ summary: z.object({ count: number }) }).optional() }) })
    .optional()
    .catch(undefined),
  quorum_names: z.array(needText).catch([]),
  monmap: z.object({ num_mons: number, mons: z.array(z.unknown()).nullish().catch(undefined) }).catch({ num_mons: 0 }),
  pgmap: z.object({
    num_pgs: number,
    pgs_by_state: z.array(z.object({ state_name: needText, count: number })).catch([]),
  }),
});

export const Feature = z.object({ hasFeature: flag });

export const NextVmid = vmid;

export const BackupDefaults = z.object({ 'prune-backups': text });

export const Tasks = z.array(z.object({ upid: text, type: text, status: text }));

export const TaskStatus = z.object({ status: needText, exitstatus: text });

export const TaskLog = z.array(z.object({ n: number, t: text }));

/** path → privilege → 1 (with propagation) or 0 (without). */
export const Permissions = z.record(z.string(), z.record(z.string(), z.unknown()));

export const count = (value: unknown): number => toNumber(value) ?? 0;

/** Reads an answer or throws Failed; the message says where it is odd and never what it holds. */
export function readAs<S extends z.ZodType>(schema: S, data: unknown, attempt: Attempt): z.output<S> {
  const result = (Array.isArray(data) ? readerOf(schema, data.length) : schema).safeParse(data);
  if (result.success) return result.data;
  const issue = result.error.issues[0];
  const where = ['data', ...(issue?.path ?? [])].map(String).join('.').slice(0, 100);
  throw new Failed(unreadable(attempt, `${where}: ${issue?.message ?? 'odd'}`));
}

/** As {@link readAs}, but other commands get their turn within a long list. Lists have rules for single rows only. */
export async function readInSlices<S extends z.ZodType>(
  schema: S,
  data: unknown,
  attempt: Attempt,
): Promise<z.output<S>> {
  if (!(schema instanceof z.ZodArray) || !Array.isArray(data) || data.length <= SLICE)
    return readAs(schema, data, attempt);
  // Reading the whole throws, with the number that the odd row has there.
  const read = (some: readonly unknown[]) =>
    readerOf(schema, some.length).safeParse(some).data ?? readAs(schema, data, attempt);
  return (await inSlices(data, read, SLICE)) as z.output<S>;
}

const SLICE = 1000;
