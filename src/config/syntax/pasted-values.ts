import { z } from 'zod';
import { NEWS_KINDS } from '../../core/alerts/news.ts';
import { findClosestMatch } from '../../core/text/closest-match.ts';

/** Schemas for ids, names and times as people paste or type them. Each yields the one form that the bot compares. */

/** Takes the id out of a mention or link. Any other text is taken for the id itself. */
const extractId = (text: string, pattern: RegExp): string => {
  const [, mention, link] = pattern.exec(text.trim()) ?? [];
  return mention ?? link ?? text.trim();
};

export const slackMemberSchema = z
  .string()
  .overwrite((text) => extractId(text, /^(?:<@(\w+)(?:\|[^>]*)?>|https:\/\/[^/]+\/team\/(\w+))$/))
  // An id in lower case is recognised by its beginning, u0 or w0, which hardly any name has.
  .overwrite((text) => (/^[uw]0[a-z0-9]{8,}$/.test(text) ? text.toUpperCase() : text))
  .regex(
    /^[UW][A-Z0-9]+$/,
    'must be a member id such as U0123456789, not a name: in Slack, open the profile, then ⋮ and Copy member ID',
  );

export const discordUserSchema = z
  .string()
  .overwrite((text) => extractId(text, /^<@!?(\d+)>$/))
  .regex(
    /^\d+$/,
    'must be a user id of 17 to 20 digits, not a name: in Discord, turn on Developer Mode, then Copy User ID',
  );

/** People may also paste the login with an @, or the address of the profile or of its keys. */
export const githubLoginSchema = z
  .string()
  .overwrite((text) =>
    text
      .trim()
      .replace(/^(?:https?:\/\/[^/]+|github\.com)\//i, '')
      .replace(/^@/, '')
      .replace(/[/?#].*$/, '')
      .replace(/\.keys$/, ''),
  )
  .regex(/^[A-Za-z0-9][A-Za-z0-9_-]{0,38}$/, 'must be a GitHub login, such as octocat in https://github.com/octocat');

/** Takes a certificate's fingerprint as openssl, pvenode or Proxmox's web interface print it, and keeps only the pairs. */
export const certificateFingerprintSchema = z
  .string()
  .overwrite((text) => text.replace(/^.*?(?:fingerprint|sha-?256)"?\s*[=:]\s*/i, '').replaceAll(/[\s"-]/g, ''))
  .regex(
    /^([0-9A-Fa-f]{2}:?){32}$/,
    'must be a SHA-256 fingerprint: 32 pairs such as AA:BB:…, without what stands before them',
  );

/** People may also paste the whole line that ssh-keygen prints. */
export const hostKeySchema = z
  .string()
  .overwrite((text) => /SHA256:[A-Za-z0-9+/]{43}(?![A-Za-z0-9+/])/.exec(text)?.[0] ?? text)
  .regex(/^SHA256:[A-Za-z0-9+/]{43}$/, 'must be a fingerprint as ssh-keygen -lf prints it, SHA256:…');

const TIME_OF_DAY_MESSAGE = "must be a time of day such as 22:00, with a colon and in quotes: '22:00'";

export const timeOfDaySchema = z
  .string({ error: ({ input }) => (input === undefined ? undefined : TIME_OF_DAY_MESSAGE) })
  .overwrite((text) => text.trim().replace(/^(\d:)/, '0$1'))
  .regex(/^([01]?\d|2[0-3]):[0-5]\d$/, TIME_OF_DAY_MESSAGE);

/** Proxmox knows no difference between `Prod` and `prod`. */
export const tagListSchema = z.array(
  z
    .string()
    .min(1)
    .overwrite((tag) => tag.trim().toLowerCase()),
);

function isKind(text: string): boolean {
  if (text.endsWith('*')) return NEWS_KINDS.some((kind) => kind.startsWith(text.slice(0, -1)));
  return NEWS_KINDS.some((kind) => kind === text);
}

/** Expands a prefix such as `backup` to `backup-*`, which stands for all kinds that begin with it. */
export function expandAlertKind(text: string): string {
  const lowerCase = text.trim().toLowerCase();
  const asPrefix = `${lowerCase}-*`;
  if (!isKind(lowerCase) && isKind(asPrefix)) return asPrefix;
  return lowerCase;
}

const KIND_PREFIXES = [...new Set(NEWS_KINDS.map((kind) => kind.replace(/-.*/, '')))];

/** Names the kind that was probably meant, without repeating what was typed. */
function describeUnknownKind(text: string): string {
  const lowerCase = text.toLowerCase().replace(/[-*]+$/, '');
  const near = findClosestMatch(lowerCase, NEWS_KINDS) ?? findClosestMatch(lowerCase, KIND_PREFIXES);
  if (!near)
    return 'there is no such kind of alert: write for example backup-failed, or backup-* for all about backups';
  const suggestion = isKind(near) ? near : `${near}-*`;
  return `there is no such kind of alert, did you mean ${suggestion}?`;
}

export const alertKindSchema = z
  .string()
  .overwrite(expandAlertKind)
  .regex(/^[a-z][a-z-]*\*?$/, { error: 'must be a kind such as backup-failed, or backup-*', abort: true })
  .refine(isKind, { error: ({ input }) => describeUnknownKind(String(input)) });
