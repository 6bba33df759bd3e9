import { z } from 'zod';
import { fail } from '../failure.ts';
import { type Json, parseStamp } from '../plans/plan.ts';
import type { RequestRecord } from '../plans/request.ts';

/** An end that is not a valid time would never come: access would stay open, and a silence would last for ever. */
export const endStampSchema = z.string().refine((text) => !Number.isNaN(parseStamp(text)), 'is not a time');

/**
 * Reads the records that the bot keeps besides its requests, such as grants and silences, each kind on a shelf of
 * its own. Only the steps of plans and `readonly` write them.
 *
 * People in the values have their current ids: somebody who got access as `slack:U1` and was listed in the config later
 * has the id from the config. Keys stay as they were written.
 */
export interface KeptRecords {
  entries(shelf: string): Promise<readonly KeptRecord[]>;
  entry(shelf: string, key: string): Promise<KeptRecord | undefined>;
  /** All that runs ever wrote onto a shelf, oldest first. A removal has the value null. */
  history?(shelf: string): Promise<readonly KeptRecord[]>;
  /** What the open requests of all clusters would give to people, whoever may see them. */
  requested?(): Promise<readonly RequestedAccess[]>;
  /** The open `ssh revoke` and `person remove` of all clusters that people have asked for about this person. */
  removalsOf?(person: string): Promise<readonly RequestRecord[]>;
  /** The command of a run that has written a record. The audit still knows it when the request has been deleted. */
  commandOf?(run: string): Promise<unknown>;
  /** The id of the person or schedule that asked for a run, by the audit as well. */
  requesterOf?(run: string): Promise<string | undefined>;
}

/** Reads the records as they were written, for code that shows no people. */
export const storedRecords = (store: {
  keptRecords(shelf: string): Promise<readonly KeptRecord[]>;
}): Pick<KeptRecords, 'entries'> => ({ entries: (shelf) => store.keptRecords(shelf) });

/** Without a vmid, it is a link to GitHub. */
export type RequestedAccess = Readonly<{ request: RequestRecord; person: string; cluster: string; vmid?: number }>;

export interface KeptRecord {
  /** The kind of record, such as `grants`. */
  readonly shelf: string;
  readonly key: string;
  readonly value: Json;
  /** The run that wrote it. */
  readonly run: string;
  readonly at: number;
}

/** The GitHub logins of people whose login is not in the config. The key is the person's id when it was written. */
export const GITHUB_LINK_RECORDS = 'links';
/** Who may log in to which container. The key is `<cluster>/<vmid>/<user>`. */
export const GRANT_RECORDS = 'grants';
/** Approved grants for containers that do not run yet. The key is that of the grant. */
export const QUEUED_GRANT_RECORDS = 'queue';
/** Changes of GitHub keys that somebody has reviewed and decided to leave alone. The key is the person's id. */
export const IGNORED_KEY_CHANGE_RECORDS = 'kept';
/** The ids of second factors that no longer count. The key is the person's id. */
export const FACTOR_RESET_RECORDS = 'factor-resets';
/** Who is locked out of Bascule. The key is the person's id, and each account is written as `<platform>:<id>`. */
export const REMOVAL_RECORDS = 'removals';
export const removalSchema = z.object({ accounts: z.array(z.string()) });

/** The nodes that were drained and have not returned. The key is `<cluster>/<node>`. */
export const DRAIN_RECORDS = 'drains';

const fingerprints = z.array(z.string()).readonly();

/** It links a person to a GitHub login, as the scripts mkuser and mkuseralias did. */
export const githubLinkSchema = z.strictObject({
  person: z.string(),
  login: z.string(),
  githubId: z.number(),
  /** The Linux user name, if it is not the login in lower case. */
  name: z.string().optional(),
});
export type GithubLink = z.infer<typeof githubLinkSchema>;

export const grantSchema = z.strictObject({
  /** The run that first granted it. Its lines in authorized_keys have the marker `bascule:<id>`. */
  id: z.string(),
  cluster: z.string(),
  vmid: z.number(),
  /** A grant for a container has none. */
  type: z.literal('qemu').optional(),
  /** The MAC of the guest's net0, so that the grant does not pass to a later guest with the same vmid. */
  identity: z.string(),
  /** A later guest may be given the same MAC, but not the same uid. */
  pveIdentity: z.strictObject({ uid: z.string() }).optional(),
  guest: z.string(),
  person: z.string(),
  login: z.string(),
  githubId: z.number(),
  /** The Linux account inside the guest. */
  user: z.string(),
  sudo: z.boolean(),
  /** The keys as `type base64`, and their fingerprints in the same order. */
  lines: z.array(z.string()).readonly(),
  fingerprints,
  /** The jump host, with the guest's `port` unless that is 22. Without one, people find their own way to the container. */
  jump: z
    .strictObject({ node: z.string(), account: z.string(), address: z.string(), port: z.number().optional() })
    .optional(),
  /** Both are stamps (`20261121T003152Z`). An imported grant has no `until`, and lasts until somebody revokes it. */
  from: z.string(),
  until: endStampSchema.optional(),
  /** The access was set up by hand, and then imported. */
  adopted: z.boolean().optional(),
});
export type Grant = z.infer<typeof grantSchema>;

export const drainSchema = z.strictObject({ cluster: z.string(), node: z.string() });

export const grantKey = (cluster: string, vmid: number, user: string): string => `${cluster}/${vmid}/${user}`;

/** Reads every record of a shelf. It throws `internal` if one is not as this version of Bascule writes it. */
export async function readRecords<T>(
  kept: Pick<KeptRecords, 'entries'>,
  shelf: string,
  schema: z.ZodType<T>,
): Promise<readonly T[]> {
  return (await kept.entries(shelf)).map((record) => parseRecord(shelf, schema, record));
}

export function parseRecord<T>(shelf: string, schema: z.ZodType<T>, { key, value }: KeptRecord): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  return fail('internal', {
    what: `The records of ${shelf} cannot be read`,
    why: `This version of Bascule does not understand the entry ${key}`,
    next: 'ask an admin: if a newer version wrote it, start that version again',
  });
}
