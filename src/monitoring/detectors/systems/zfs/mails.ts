import { disksIn, hasFailed, nameOf } from '../pools/disks.ts';
import type { PoolStatus, ZedMail } from '../zed-mail.ts';
import { askAbout, isNumbered, type Kept, type MailedDisk, poolOf, split, type Untold } from './memory.ts';
import { damage, posted } from './news.ts';
import { detailed, healthIs } from './polls.ts';

/** ZED's mails change the same state as the polls do, so that both tell of one thing on one card. */

export function mailed(memory: Kept, mail: ZedMail, at: number): Untold[] {
  const listed = memory.pools[mail.node];
  const pool = isNumbered(mail.pool) && listed?.length === 1 ? listed[0]! : mail.pool;
  const key = `${mail.node}/${pool}`;
  // A mail tells of one disk or one block. The state of the pool says what that means.
  if ((listed?.includes(pool) || mail.about === 'data') && !mail.pools) askAbout(memory, key);
  if (mail.about === 'statechange') return diskIs(memory, key, mail, { state: mail.state }, at);
  if (mail.about === 'checksum' || mail.about === 'io')
    return diskIs(memory, key, mail, { state: 'ONLINE', hasErrors: true }, at);
  if (mail.about === 'data' && !mail.isUnreachable) return damage(memory, key, 'mailed', at);
  if (mail.about === 'io_failure' && !mail.pools) return healthIs(memory, key, 'SUSPENDED', at);
  return happened(memory, key, mail, at);
}

/** ZED writes again and again while a disk fails; each disk is posted once. */
function diskIs(memory: Kept, key: string, mail: ZedMail, how: Omit<MailedDisk, 'path'>, at: number): Untold[] {
  const pool = poolOf(memory, key);
  const roles = memory.roles[key];
  const role = roles && (Object.hasOwn(roles, mail.disk) ? roles[mail.disk] : 'data');
  // After a poll has seen the pool fail, the next poll that finds it well ends the alert.
  const mailedAt = pool.health === 'ONLINE' ? at : undefined;
  const said: MailedDisk = { path: mail.disk, id: mail.id, role, mailedAt, ...how };
  if (!hasFailed(said) && !said.hasErrors) return posted(memory, key, at);
  const known = pool.disks.find((disk) => !mail.disk || nameOf(disk) === mail.disk);
  if (!known || (hasFailed(said) && !hasFailed(known))) {
    pool.disks = [...pool.disks.filter((disk) => nameOf(disk) !== mail.disk), said];
    return posted(memory, key, at);
  }
  if (known.mailedAt !== undefined) pool.disks[pool.disks.indexOf(known)] = { ...known, mailedAt: at };
  return [];
}

/** Classes that mean trouble, also where the pool still says ONLINE. */
const TROUBLE =
  /fail|error|fault|deadman|^(delay|data)$|corrupt|unavail|no_replicas|bad_|too_small|authentication|log_replay/;

/** A scrub, a new disk, an import: what the pool says below decides whether that is good news. */
function happened(memory: Kept, key: string, mail: ZedMail, at: number): Untold[] {
  const { node, name: pool } = split(key);
  const { about, disk, pools } = mail;
  const news = pools ? statusIs(memory, key, pools, at) : [];
  const isTrouble = TROUBLE.test(about);
  const health = memory.unwell[key]?.health ?? 'ONLINE';
  // A failed cache disk or an old counter explains no other trouble.
  const isExplained = health !== 'ONLINE' || key in memory.damaged || (!isTrouble && key in memory.unwell);
  if (isExplained || news.some(({ phase }) => phase !== 'ends')) return news;
  const what = about === 'data' ? 'a disk did not answer' : about.replaceAll(/[_.]/g, ' ').replace(/ finish$/, '$&ed');
  const text = isTrouble
    ? [
        `ZFS PROBLEM on ${node}: ${what}, pool ${pool}${disk ? `, ${disk}` : ''}`,
        `Next: run zpool status ${pool} on ${node}.`,
      ].join('\n')
    : `ZFS pool ${pool} on ${node}: ${what}${pools?.health === 'ONLINE' ? ', no errors' : ''}`;
  const common = { kind: 'system-mail', incident: `zfs/${key}/${about}`, node, text, facts: { pool } } as const;
  return [
    ...news,
    { ...common, ...(isTrouble ? { severity: 'warning', phase: 'opens' } : { severity: 'notice', phase: 'note' }) },
  ];
}

function statusIs(memory: Kept, key: string, { health, ...status }: PoolStatus, at: number): Untold[] {
  // The mail of a finished resilver is written a moment before ZFS lets go of the old disk.
  const isLeaving = disksIn(status.children, status.scan).some(
    (disk) => disk.relief === 'replacing' && disk.isRelieved,
  );
  const { node, name } = split(key);
  if (!isLeaving || !memory.pools[node]?.includes(name))
    return detailed(memory, key, { ...status, state: health }, at, true);
  askAbout(memory, key);
  return [];
}
