import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import { hasOurSudo } from './sudo.ts';

/**
 * Decides whether an account that the history does not know is a person's, and returns the id of its forgotten grant.
 * `theirs` are the bot's lines in it that are theirs, and `names` are those that their account would have. Keys that were
 * added by hand do not make it somebody else's, but another line of the bot does.
 */
export function findForgottenGrantId(
  user: CtUser,
  theirs: readonly CtKey[],
  names: readonly string[],
): string | undefined {
  if (!user.ours && !hasOurSudo(user)) return undefined;
  const others = user.keys.filter((key) => key.ours && !theirs.includes(key));
  if (others.length > 0) return undefined;
  const [line] = theirs;
  if (line) return line.marker?.replace(/^bascule:/, '');
  if (!names.includes(user.name)) return undefined;
  return /^bascule=(.+)$/.exec(user.note)?.[1] ?? UNKNOWN_GRANT;
}

/** The calls need a marker, although they write none into an account that exists. */
const UNKNOWN_GRANT = 'unknown';
