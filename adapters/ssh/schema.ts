import { z } from 'zod';
import type {
  CtUser,
  FileFacts,
  FileShown,
  FileVersions,
  LostGuest,
  NodeLogins,
  Packed,
  QuorumFacts,
  Reached,
  WebSites,
  ZfsSnapshots,
} from '../../src/core/nodes.ts';

/**
 * What bascule-node answers where it only reads (agent/README.md), in our words. More fields than we read are fine, other types are
 * not. Text stays as it came, for the renderers to make visible, but bounded.
 */

const text = (max: number) => z.string().max(max);
const perhaps = (max: number) =>
  text(max)
    .nullish()
    .transform((value) => value ?? undefined);
const orEmpty = (max: number) =>
  text(max)
    .nullish()
    .transform((value) => value ?? '');
const count = z.number().nonnegative();
const orZero = count.nullish().transform((value) => value ?? 0);
const orNo = z
  .boolean()
  .nullish()
  .transform((value) => value ?? false);
const list = <T extends z.ZodType>(of: T) => z.array(of).max(100_000);

const path = text(20_000);
const name = text(400);

export const zfsSnapshots: z.ZodType<ZfsSnapshots> = z.object({
  vmid: count,
  here: z.boolean(),
  volumes: list(
    z.object({
      dataset: name,
      storage: perhaps(400),
      volume: name,
      role: orEmpty(40),
      used: orZero,
      usedBySnapshots: count.nullish().transform((value) => value ?? undefined),
    }),
  ),
  snapshots: list(
    z.object({
      dataset: name,
      storage: perhaps(400),
      volume: name,
      role: orEmpty(40),
      name,
      class: z.enum(['autosnap', 'replication', 'vzdump', 'base', 'manual']),
      hidden: z.boolean(),
      taken: orZero,
      used: orZero,
      guid: orEmpty(40),
      holds: orZero,
    }),
  ),
});

export const lostGuest: z.ZodType<LostGuest> = z.object({
  quorate: z.boolean(),
  member: z.boolean(),
  config: z.record(text(100), text(2000)),
});

export const webSites: z.ZodType<WebSites> = z.object({
  sites: list(
    z.object({
      domain: name,
      guest: count,
      owner: text(40),
      address: text(40),
      port: count,
      marker: text(100),
      https: z.boolean(),
      edited: z.boolean(),
    }),
  ),
  names: list(z.object({ name, file: text(1000) })),
});

export const reached: z.ZodType<Reached> = z.object({ addresses: list(text(60)), open: z.boolean() });

const keyOfNode = z.object({
  line: count,
  type: perhaps(100),
  fingerprint: perhaps(100),
  options: perhaps(4000),
  comment: perhaps(1000),
  marker: perhaps(100),
  ours: z.boolean(),
  unreadable: perhaps(1000),
});
const key = keyOfNode.extend({ file: path });
export const jumpKeys = z.object({ keys: list(keyOfNode) });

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
export const users = z.object({ users: list(user) });

const rootLogin = z.enum(['no', 'command', 'key', 'password']);
/** What the facts must be, each system says itself. */
export const systemFacts = z.object({
  answers: z.record(
    z.string(),
    z.union([
      z.object({ state: z.literal('ok'), facts: z.unknown() }),
      z.object({ state: z.enum(['absent', 'hangs', 'failed']), why: text(4000) }),
    ]),
  ),
});

export const nodeLogins: z.ZodType<NodeLogins> = z.object({
  outside: rootLogin,
  nodes: list(z.object({ node: name, address: text(45), login: rootLogin })),
  sudo: list(name),
});

export const openPorts = z.object({ ports: list(z.number().int().min(1).max(65_535)) });

export const quorumFacts: z.ZodType<QuorumFacts> = z.object({
  quorate: z.boolean(),
  expected: count,
  total: count,
  needed: count,
  blocked: orNo,
  flags: list(name),
  members: list(z.object({ nodeid: count, name, votes: count, local: z.boolean(), qdevice: perhaps(40) })),
  links: list(z.object({ link: count, peers: list(z.object({ nodeid: count, connected: z.boolean() })) }))
    .nullish()
    .transform((value) => value ?? undefined),
});

const facts = {
  type: text(40),
  size: count,
  mode: text(10),
  uid: count,
  gid: count,
  /** Before 1970 too. */
  mtime: z.number(),
};

const sharing = {
  bind: z.object({ key: text(40), dataset: name, path: text(60_000) }).optional(),
  sharers: list(z.object({ vmid: count.optional(), path: text(60_000) })).optional(),
};

export const fileVersions: z.ZodType<FileVersions> = z.object({
  ...sharing,
  path,
  dataset: name,
  volume: name,
  absent: count,
  troubles: list(z.object({ from: name, why: text(4000), real: perhaps(20_000) })),
  versions: list(
    z.object({
      ...facts,
      from: name,
      class: text(40),
      guid: orEmpty(40),
      taken: orZero,
      hidden: orNo,
      links: count.optional(),
      sha256: perhaps(64),
      identity: text(100),
    }),
  ),
});

const stat = {
  ...facts,
  ...sharing,
  path,
  from: name,
  links: count,
  entries: count.optional(),
  bytes: count.optional(),
  complete: z.boolean().optional(),
};
export const fileFacts: z.ZodType<FileFacts> = z.object(stat);

export const folderContents = z.object({
  below: list(z.object({ path: text(60_000), target: perhaps(20_000) })).nullish(),
});

export const packed: z.ZodType<Packed> = z.object({
  bytes: count.int(),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  sockets: orZero,
});

export const fileShown: z.ZodType<FileShown> = z.object({
  ...stat,
  text: text(400_000).optional(),
  binary: z.boolean().optional(),
  target: perhaps(20_000),
  names: list(z.object({ name: text(2000), type: text(40), size: count })).optional(),
  whole: z.boolean().optional(),
});
