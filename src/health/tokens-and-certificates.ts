import { z } from 'zod';
import type { PbsConnection } from '../core/backups/pbs.ts';
import { DAY } from '../core/basics/time-units.ts';
import type { ClusterConnection } from '../core/cluster/cluster.ts';
import { describeRefusedCertificate } from '../core/network/refused-certificate.ts';
import type { DoctorFinding } from '../core/site/doctor-finding.ts';
import { idOfToken } from '../core/site/monitoring-rights.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { expiryDate } from '../monitoring/conditions/certificates.ts';

/** Warns before the bot loses an API, as when a token is about to expire. Monitoring posts the loss itself. */

const WARN_BEFORE = 14 * DAY;
const URGENT_BEFORE = 2 * DAY;

export const USER_LISTS = { pve: '/access/users?full=1', pbs: '/access/users?include_tokens=1' } as const;

const expire = z.coerce.number().default(0);
export const UsersWithTokens = z.array(
  z.object({
    userid: z.string(),
    expire,
    tokens: z.array(z.object({ tokenid: z.string(), expire, enable: z.coerce.boolean().optional() })).nullish(),
  }),
);

/** A token may not read its own entry, but with Sys.Audit it may list all users with their tokens. */
export async function examineClusterToken(connection: Pick<ClusterConnection, 'name' | 'observe'>, token: string) {
  const { name } = connection;
  return judgeExpiry(await connection.observe(USER_LISTS.pve), token, {
    subject: `cluster ${name}`,
    cluster: name,
    menu: 'Datacenter → Permissions',
  });
}

export async function examinePbsToken(
  connection: Pick<PbsConnection, 'name' | 'read'>,
  { token, cluster }: { readonly token: string; readonly cluster: string },
) {
  return judgeExpiry(await connection.read(USER_LISTS.pbs), token, {
    subject: `backup server ${connection.name}`,
    cluster,
    menu: 'Configuration → Access Control',
  });
}

function judgeExpiry(
  { data, at }: { readonly data?: unknown; readonly at: number },
  token: string,
  { subject, cluster, menu }: Readonly<Record<'subject' | 'cluster' | 'menu', string>>,
): DoctorFinding {
  const about = `token of ${subject}`;
  const id = idOfToken(token);
  const [userid, name] = id.split('!');
  const user = UsersWithTokens.safeParse(data).data?.find((row) => row.userid === userid);
  // Proxmox VE lists a token by its name, and the Backup Server by its whole id.
  const entry = user?.tokens?.find(({ tokenid }) => tokenid === name || tokenid === id);
  if (!user || !entry) return { about, state: 'unknown', says: 'its expiry date cannot be read' };
  const endsAt = Math.min(...[user.expire, entry.expire].filter((time) => time > 0));
  if (endsAt - at > WARN_BEFORE) return { about, state: 'ok', says: 'it does not expire soon' };
  if (endsAt < at) return { about, state: 'unknown', says: 'it works after its expiry date, so a clock is wrong' };
  const what = endsAt === entry.expire ? `the token ${id}` : `the token’s user ${user.userid}`;
  return {
    about,
    state: 'warning',
    says: `${what} expires on ${expiryDate(endsAt)} (UTC). From then on, Bascule has no access to ${subject}`,
    remedy: cardText`give it a later date in Proxmox, ${menu}${endsAt === user.expire ? '' : cardText`, or replace it with ${asCode('bascule init')}`}`,
    alert: {
      title: `API token EXPIRES on ${expiryDate(endsAt)}: ${subject}`,
      over: `The API token of ${subject} no longer expires soon`,
      severity: endsAt - at > URGENT_BEFORE ? 'warning' : 'error',
      cluster,
    },
  };
}

/** Polls pass over an address whose certificate has changed, so nobody would notice before the last one has. */
export async function examineCertificates(
  connection: Pick<ClusterConnection, 'name' | 'observeAllNodes'>,
): Promise<DoctorFinding> {
  const { name: cluster } = connection;
  const answers = await connection.observeAllNodes('/version');
  const about = `certificates of cluster ${cluster}`;
  const refused = answers.flatMap(({ certificate }) => certificate ?? []).sort((a, b) => a.url.localeCompare(b.url));
  const trusted = answers.filter(({ status }) => status !== 0).length;
  const subject = `${refused.length} of ${answers.length} addresses of cluster ${cluster}`;
  const [first, ...others] = refused.map((certificate) => describeRefusedCertificate(certificate, subject));
  if (trusted === answers.length) return { about, state: 'ok', says: 'all are as expected' };
  if (!first || trusted === 0) return { about, state: 'unknown', says: 'not every address answers' };
  const alert = {
    title: first.title,
    over: `Bascule trusts all ${about} again`,
    severity: 'warning',
    cluster,
    lines: [...others.map(({ says }) => says), 'Bascule still reaches the cluster through another address.'],
    parts: refused.map(({ url, fingerprint }) => fingerprint ?? url),
  } as const;
  return { about, state: 'wrong', says: first.says, remedy: first.remedy, alert };
}
