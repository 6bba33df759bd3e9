import { z } from 'zod';
import { fail } from '../../src/core/failure.ts';

/** No source may give a login more keys than this: they would fill the store and every authorized_keys file. */
export const MAX_KEYS_PER_LOGIN = 1000;

const line = z.string().max(8_192);
const refused = z.object({
  why: z.string().max(200),
  type: z.string().max(200),
  fingerprint: z.string().max(60).optional(),
});
const etag = z
  .string()
  .regex(/^(W\/)?"[\x21\x23-\x7e]{1,200}"$/)
  .optional();

/** What is stored about a login, so that the bot works while GitHub is down. It holds no secret. */
export const cachedLoginSchema = z.object({
  /** The URL of the API that it came from. On another GitHub the same ids are other people. */
  from: z.string().max(500),
  login: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9_-]{0,38}$/),
  id: z.int().positive(),
  /** When GitHub last confirmed it, in epoch milliseconds. */
  at: z.number(),
  /** Whole keys as `type base64`, weak ones too, since the rules are applied anew each time. */
  lines: z.array(line).max(MAX_KEYS_PER_LOGIN).readonly(),
  /** What GitHub listed that is no valid key. */
  broken: z.array(refused).max(MAX_KEYS_PER_LOGIN).readonly(),
  accountEtag: etag,
  keysEtag: etag,
});

export type CachedLogin = Readonly<z.infer<typeof cachedLoginSchema>>;

/** Stores the entries by login in lower case. To link a login anew on purpose, its entry is removed. */
export interface LoginCache {
  read(login: string): Promise<CachedLogin | undefined>;
  write(login: string, entry: CachedLogin): Promise<void>;
}

/**
 * Reads a login's entry. Throws Failed when it is unreadable or from another GitHub, since a guess could be the wrong
 * person.
 */
export async function readCachedLogin(
  cache: LoginCache,
  login: string,
  apiUrl: string,
): Promise<CachedLogin | undefined> {
  const stored: unknown = await cache.read(login.toLowerCase());
  if (stored === undefined) return undefined;
  const entry = cachedLoginSchema.safeParse(stored);
  if (!entry.success)
    return fail('internal', {
      what: `GitHub keys not read: ${login}`,
      why: `what is stored about that login cannot be read: ${z.prettifyError(entry.error).slice(0, 300)}`,
      next: 'check who the login belongs to and link it again',
    });
  if (entry.data.from !== apiUrl)
    fail('conflict', {
      what: `GitHub keys not read: ${login}`,
      why: `the login was linked on ${entry.data.from}, but ${apiUrl} is configured now`,
      next: 'check who the login belongs to there and link it again',
    });
  return entry.data;
}
