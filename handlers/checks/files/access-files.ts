import { posix } from 'node:path';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { NodeReader } from '../../../src/core/node-program/nodes.ts';
import { askAhead } from '../../../src/core/waiting/bystanders.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { unlessRefused } from '../../cluster/reading/attempt.ts';

/** This file knows which files of a container decide who gets in, or run as root. */

const SSHD_FOLDER = '/etc/ssh/sshd_config.d';
const WELL_KNOWN: readonly RegExp[] = [
  // Keys and trusted hosts, in whichever home.
  /\/(?:\.?authorized[_-]?(?:keys|principals)[^/]*|\.[rs]hosts|s?hosts\.(?:equiv|allow|deny)|\.k5login|\.google_authenticator)(?:\/|$)/i,
  /\/\.ssh(?:\/(?:rc|environment|authorization))?$/,
  // Accounts, and who may become root.
  /^\/(?:etc|var\/lib\/extrausers)\/(?:g?shadow|group|sub[ug]id|login\.defs|nsswitch\.conf|securetty|shells)$/,
  /\/(?:sudoers(?:\.d)?|sudoers-rs|sudo\.conf|doas\.(?:conf|d)|polkit-1)(?:\/|$)/,
  // The programs that let people in.
  /\/etc\/(?:ssh|dropbear|pam\.d|pam\.conf|security|sssd|nslcd\.conf|krb5\.(?:conf|keytab)|wireguard|openvpn)(?:\/|$)/,
  /^\/etc\/(?:default|sysconfig|conf\.d)\/(?:sshd?|dropbear)$/,
  /^\/(?:usr\/)?lib(?:64)?\/(?:[^/]+\/)?(?:pam\.d|security)(?:\/|$)/,
  // What root runs by itself.
  /^\/etc\/(?:(?:ana)?cron[^/]*|periodic|init\.d|local\.d|rc[^/]*\.(?:d|local)|inittab|ld\.so\.preload)(?:\/|$)/,
  /^\/etc\/(?:profile|profile\.d|bash\.bashrc|bashrc|environment|update-motd\.d|logrotate\.d|apt\/apt\.conf\.d)(?:\/|$)/,
  /^\/var\/spool\/(?:cron|at)(?:\/|$)/,
  /^\/(?:etc|run|(?:usr\/(?:local\/)?)?lib)\/(?:systemd\/(?:system|user)[^/]*|sysusers\.d|tmpfiles\.d)(?:\/|$)/,
  /^\/root\/\.(?:bashrc|bash_profile|bash_login|profile|zshrc|zshenv)$/,
  // Passwords of web sites, databases and other services.
  /(?:ht(?:passwd|digest|access|groups?)[^/]*|[/._-]passwd)$/i,
  /\/(?:pg_(?:hba|ident)\.conf|userlist\.txt|users\.acl|tomcat-users\.xml|smbpasswd|passdb\.tdb|(?:chap|pap)-secrets)$/,
  /\/(?:pool_hba\.conf|(?:redis|valkey)\.conf|mongod(?:b)?\.conf|mongo[^/]*key(?:file)?|[^/]+\.acl|aclfile)$/,
  /\/mysql\/(?:mysql\.ibd|(?:user|db|global_priv)\.(?:MA[DI]|MY[DI]))$/,
  /^\/etc\/(?:exports|exports\.d|samba\/smb\.conf|dovecot\/users|clickhouse-server\/users\.(?:xml|d))(?:\/|$)/,
  /^\/etc\/(?:mosquitto\/(?:acl|pwfile)|elasticsearch\/users(?:_roles)?|freeradius\/.*\/(?:users|authorize|clients\.conf))$/,
];

export const isAccessFile = (path: string): boolean => WELL_KNOWN.some((pattern) => pattern.test(path));

/** As a link, each of these brings along whatever it leads to. */
export const isAboveAccessFiles = (path: string): boolean =>
  /^\/(?:etc(?:\/systemd)?|root|home(?:\/[^/]+)?|lib|usr(?:\/lib|\/local)?|var(?:\/spool)?)$/.test(path);

/**
 * Finds files that decide on access under a name that does not show it: a link below /etc or among somebody's keys leads
 * to them, or sshd is told to read keys there. A path that the node refuses adds nothing. Without an answer it throws.
 */
export async function findIndirectAccessFiles(guest: Guest, nodes: NodeReader): Promise<readonly RegExp[]> {
  const found = await Promise.all([linkedFromEtc(guest, nodes), linkedKeys(guest, nodes), keysOfSshd(guest, nodes)]);
  return found.flat().map(pathPattern);
}

/** For a plan that may put `path` in place. Until that is certain, only files that lead to further ones are read. */
export function askAheadForAccessFiles(guest: Guest, path: string, nodes: NodeReader, isCertain = false): void {
  if (guest.type !== 'lxc' || isAccessFile(path)) return;
  if (isCertain) askAhead(() => findIndirectAccessFiles(guest, nodes));
  else for (const first of ['/etc/passwd', SSHD_FOLDER]) askAhead(() => readIfPossible(first, guest, nodes));
}

async function linkedFromEtc({ node, vmid }: Guest, nodes: NodeReader): Promise<readonly string[]> {
  const listed = await unlessRefused(() => nodes.folderContents(node, vmid, { path: '/etc' }, 'live'));
  const targets: string[] = [];
  for (const { path, target } of listed ?? []) {
    const link = `/etc/${path}`;
    if (target !== undefined && isAccessFile(link)) targets.push(resolveLink(link, target));
  }
  return targets;
}

async function linkedKeys(guest: Guest, nodes: NodeReader): Promise<readonly string[]> {
  const passwd = (await readIfPossible('/etc/passwd', guest, nodes))?.text ?? '';
  const homes = new Set<string>();
  for (const line of passwd.split('\n')) {
    const [home, shell = ''] = line.split(':').slice(5);
    if (home && /sh(?:ell)?$/.test(shell)) homes.add(home);
  }
  const pending = mapWithLimit([...homes], async (home) => {
    const keys = posix.join(home, '.ssh/authorized_keys');
    const target = (await readIfPossible(keys, guest, nodes))?.target;
    if (target === undefined) return [];
    return [resolveLink(keys, target)];
  });
  return (await pending).flat();
}

async function keysOfSshd(guest: Guest, nodes: NodeReader): Promise<readonly string[]> {
  const included = (await readIfPossible(SSHD_FOLDER, guest, nodes))?.names ?? [];
  const includedFiles = included.map(({ name }) => `${SSHD_FOLDER}/${name}`);
  const files = await Promise.all(
    ['/etc/ssh/sshd_config', ...includedFiles].map((path) => readIfPossible(path, guest, nodes)),
  );
  const text = files.map((file) => file?.text ?? '').join('\n');
  const settings = /^\s*(?:Authorized(?:Keys|Principals)(?:File|Command)|TrustedUserCAKeys)[\s=]+(.+)$/gim;
  return [...text.matchAll(settings)]
    .flatMap(([, values = '']) => values.replaceAll('"', '').trim().split(/\s+/))
    .map((path) => (/^(?:\/|%h)/.test(path) ? path : `%h/${path}`));
}

async function readIfPossible(path: string, { node, vmid }: Guest, nodes: NodeReader) {
  return unlessRefused(() => nodes.show(node, vmid, { path }, 'live'));
}

const resolveLink = (link: string, target: string): string => posix.resolve(posix.dirname(link), target);

/** The pattern matches the path and all below it. In sshd's settings `%h` is a home and `%u` an account. */
function pathPattern(path: string): RegExp {
  const escaped = path.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  return new RegExp(`^${escaped.replaceAll('%h', '.*').replaceAll(/%[uU]/g, '[^/]+')}(?:/|$)`);
}
