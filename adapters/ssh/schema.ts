import { z } from 'zod';
import { SSH_NEEDS } from '../../src/core/guest-logins.ts';
import type {
  CtUser,
  DomainReach,
  FileFacts,
  FileVersions,
  LostGuest,
  NodeLogins,
  PackedArchive,
  QuorumFacts,
  ShownFileContent,
  WebSites,
  ZfsSnapshots,
} from '../../src/core/nodes.ts';

/**
 * The answers of the node program to verbs that only read (agent/README.md). An answer may have more fields than we
 * read, but no other types. Text is limited in length and otherwise stays as it came: the renderers make it safe.
 */

const text = (max: number) => z.string().max(max);
const optionalText = (max: number) =>
  text(max)
    .nullish()
    .transform((value) => value ?? undefined);
const textOrEmpty = (max: number) =>
  text(max)
    .nullish()
    .transform((value) => value ?? '');
const count = z.number().nonnegative();
const countOrZero = count.nullish().transform((value) => value ?? 0);
const booleanOrFalse = z
  .boolean()
  .nullish()
  .transform((value) => value ?? false);
const list = <T extends z.ZodType>(item: T) => z.array(item).max(100_000);

const path = text(20_000);
const name = text(400);

export const zfsSnapshotsSchema: z.ZodType<ZfsSnapshots> = z.object({
  vmid: count,
  here: z.boolean(),
  volumes: list(
    z.object({
      dataset: name,
      storage: optionalText(400),
      volume: name,
      role: textOrEmpty(40),
      used: countOrZero,
      usedBySnapshots: count.nullish().transform((value) => value ?? undefined),
    }),
  ),
  snapshots: list(
    z.object({
      dataset: name,
      storage: optionalText(400),
      volume: name,
      role: textOrEmpty(40),
      name,
      class: z.enum(['autosnap', 'replication', 'vzdump', 'base', 'manual']),
      hidden: z.boolean(),
      taken: countOrZero,
      used: countOrZero,
      guid: textOrEmpty(40),
      holds: countOrZero,
    }),
  ),
});

export const lostGuestSchema: z.ZodType<LostGuest> = z.object({
  quorate: z.boolean(),
  member: z.boolean(),
  config: z.record(text(100), text(2000)),
});

export const webSitesSchema: z.ZodType<WebSites> = z.object({
  sites: list(
    z.object({
      domain: name,
      aliases: list(text(300)).optional(),
      guest: count.optional(),
      owner: text(40).optional(),
      password: z.boolean().optional(),
      address: text(40),
      port: count,
      marker: text(100),
      https: z.boolean(),
      edited: z.boolean(),
    }),
  ),
  names: list(z.object({ name, file: text(1000) })),
});

export const domainReachSchema: z.ZodType<DomainReach> = z.object({ addresses: list(text(60)), open: z.boolean() });

const authorizedKey = z.object({
  line: count,
  type: optionalText(100),
  fingerprint: optionalText(100),
  options: optionalText(4000),
  comment: optionalText(1000),
  marker: optionalText(100),
  ours: z.boolean(),
  unreadable: optionalText(1000),
});
const key = authorizedKey.extend({ file: path });
export const jumpKeysSchema = z.object({ keys: list(authorizedKey) });

const user: z.ZodType<CtUser> = z.object({
  name,
  uid: count,
  shell: text(1000),
  home: path,
  locked: z.boolean(),
  expired: z.boolean(),
  sudo: z.boolean(),
  groups: list(name),
  ours: z.boolean(),
  note: text(1000),
  troubles: list(text(4000)),
  keys: list(key),
});
const tcpPort = z.number().int().min(1).max(65_535);
const login = z.object({
  missing: list(z.enum(SSH_NEEDS)),
  manager: optionalText(20),
  listens: list(z.object({ address: text(45), port: tcpPort })),
  futurePort: tcpPort,
  sudoIgnores: z.boolean(),
  obstacles: list(z.object({ why: text(4000), next: text(4000), certain: z.boolean() })),
  home: z.object({ path, former: z.boolean(), taken: optionalText(1000) }),
});
export const containerUsersSchema = z.object({
  users: list(user),
  homes: list(z.object({ path, uid: count, owner: optionalText(400) })).optional(),
  login: login.optional(),
});

const rootLogin = z.enum(['no', 'command', 'key', 'password']);
/** Each monitored system checks the form of its own facts. */
export const systemFactsSchema = z.object({
  answers: z.record(
    z.string(),
    z.union([
      z.object({ state: z.literal('ok'), facts: z.unknown() }),
      z.object({ state: z.enum(['absent', 'hangs', 'failed']), why: text(4000) }),
    ]),
  ),
});

export const nodeLoginsSchema: z.ZodType<NodeLogins> = z.object({
  outside: rootLogin,
  nodes: list(z.object({ node: name, address: text(45), login: rootLogin })),
  sudo: list(name),
});

export const openPortsSchema = z.object({ ports: list(tcpPort) });

export const quorumFactsSchema: z.ZodType<QuorumFacts> = z.object({
  quorate: z.boolean(),
  expected: count,
  total: count,
  needed: count,
  blocked: booleanOrFalse,
  flags: list(name),
  members: list(z.object({ nodeid: count, name, votes: count, local: z.boolean(), qdevice: optionalText(40) })),
  links: list(z.object({ link: count, peers: list(z.object({ nodeid: count, connected: z.boolean() })) }))
    .nullish()
    .transform((value) => value ?? undefined),
});

const fileFields = {
  type: text(40),
  size: count,
  mode: text(10),
  uid: count,
  gid: count,
  /** It is negative for a time before 1970. */
  mtime: z.number(),
};

const bindMountFields = {
  bind: z.object({ key: text(40), dataset: name, path: text(60_000) }).optional(),
  sharers: list(z.object({ vmid: count.optional(), path: text(60_000) })).optional(),
};

export const fileVersionsSchema: z.ZodType<FileVersions> = z.object({
  ...bindMountFields,
  path,
  dataset: name,
  volume: name,
  mount: z
    .object({
      path: z
        .string()
        .max(40_000)
        .regex(/^(?:\/(?!\.\.?(?:\/|$))[^/]+)*\/?$/),
      kind: text(40),
      names: list(name),
      disk: optionalText(40),
      bytes: count.optional(),
    })
    .optional(),
  absent: count,
  unopened: list(z.object({ from: name, class: text(40), taken: countOrZero, hidden: booleanOrFalse })).optional(),
  stopped: z.boolean().optional(),
  opening: z.object({ read: count, total: count }).optional(),
  troubles: list(z.object({ from: name, why: text(4000), real: optionalText(20_000) })),
  versions: list(
    z.object({
      ...fileFields,
      from: name,
      class: text(40),
      guid: textOrEmpty(40),
      taken: countOrZero,
      hidden: booleanOrFalse,
      links: count.optional(),
      sha256: optionalText(64),
      identity: text(100),
    }),
  ),
});

const statFields = {
  ...fileFields,
  ...bindMountFields,
  path,
  from: name,
  links: count,
  entries: count.optional(),
  bytes: count.optional(),
  complete: z.boolean().optional(),
};
export const fileFactsSchema: z.ZodType<FileFacts> = z.object(statFields);

export const folderContentsSchema = z.object({
  below: list(z.object({ path: text(60_000), target: optionalText(20_000) })).nullish(),
});

export const packedArchiveSchema: z.ZodType<PackedArchive> = z.object({
  bytes: count.int(),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  sockets: countOrZero,
});

export const fileShownSchema: z.ZodType<ShownFileContent> = z.object({
  ...statFields,
  text: text(400_000).optional(),
  binary: z.boolean().optional(),
  target: optionalText(20_000),
  names: list(z.object({ name: text(2000), type: text(40), size: count })).optional(),
  whole: z.boolean().optional(),
});
