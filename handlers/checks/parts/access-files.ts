import { posix } from 'node:path';
import type { Guest } from '../../../src/core/cluster.ts';
import type { NodeReader } from '../../../src/core/nodes.ts';
import { attempt } from '../../parts/guests.ts';

/** Which files of a container decide who gets in, or run as root. */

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

/** Each home costs its node a question. */
const MOST_HOMES = 20;

/**
 * Files that decide on access under a name that does not show it: a link below /etc or among somebody's keys leads to
 * them, or sshd is told to read keys there. What cannot be read adds nothing, and the well-known names still count.
 */
export async function accessFilesElsewhere(guest: Guest, nodes: NodeReader): Promise<readonly RegExp[]> {
  const found = await Promise.all([linkedFromEtc(guest, nodes), linkedKeys(guest, nodes), keysOfSshd(guest, nodes)]);
  return found.flat().map(patternOf);
}

async function linkedFromEtc({ node, vmid }: Guest, nodes: NodeReader): Promise<readonly string[]> {
  const listed = await attempt(() => nodes.below(node, vmid, { path: '/etc' }, 'live'));
  const entries = ('value' in listed && listed.value) || [];
  return entries.flatMap(({ path, target }) =>
    target !== undefined && isAccessFile(`/etc/${path}`) ? [ledTo(`/etc/${path}`, target)] : [],
  );
}

async function linkedKeys(guest: Guest, nodes: NodeReader): Promise<readonly string[]> {
  const accounts = ((await shown('/etc/passwd', guest, nodes))?.text ?? '').split('\n').map((line) => line.split(':'));
  const homes = accounts.flatMap(([, , , , , home, shell = '']) => (home && /sh(?:ell)?$/.test(shell) ? [home] : []));
  const looks = [...new Set(homes)].slice(0, MOST_HOMES).map(async (home) => {
    const keys = posix.join(home, '.ssh/authorized_keys');
    const target = (await shown(keys, guest, nodes))?.target;
    return target === undefined ? [] : [ledTo(keys, target)];
  });
  return (await Promise.all(looks)).flat();
}

async function keysOfSshd(guest: Guest, nodes: NodeReader): Promise<readonly string[]> {
  const folder = '/etc/ssh/sshd_config.d';
  const more = ((await shown(folder, guest, nodes))?.names ?? []).map(({ name }) => `${folder}/${name}`);
  const files = await Promise.all(['/etc/ssh/sshd_config', ...more].map((path) => shown(path, guest, nodes)));
  const text = files.map((file) => file?.text ?? '').join('\n');
  const settings = /^\s*(?:Authorized(?:Keys|Principals)(?:File|Command)|TrustedUserCAKeys)[\s=]+(.+)$/gim;
  return [...text.matchAll(settings)]
    .flatMap(([, values = '']) => values.replaceAll('"', '').trim().split(/\s+/))
    .map((path) => (/^(?:\/|%h)/.test(path) ? path : `%h/${path}`));
}

async function shown(path: string, { node, vmid }: Guest, nodes: NodeReader) {
  const seen = await attempt(() => nodes.show(node, vmid, { path }, 'live'));
  return 'value' in seen ? seen.value : undefined;
}

const ledTo = (link: string, target: string): string => posix.resolve(posix.dirname(link), target);

/** The path and all below it. In sshd's settings `%h` is a home and `%u` an account. */
function patternOf(path: string): RegExp {
  const plain = path.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  return new RegExp(`^${plain.replace(/^%h/, '.*').replaceAll(/%[uU]/g, '[^/]+')}(?:/|$)`);
}
