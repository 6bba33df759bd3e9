import { fail } from '../../../src/core/failure.ts';
import { isPlaceholderName } from '../../../src/core/node-program/guest-logins.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';

/**
 * Accounts and groups of Debian, Ubuntu and Red Hat. Groups count too, because useradd makes a group with the
 * account's name, and some of those give rights.
 */
const SYSTEM_NAMES = new Set(
  `root daemon bin sys sync games man lp mail news uucp proxy www-data backup list irc gnats nobody nogroup _apt sshd
  messagebus polkitd polkituser tcpdump tss landscape syslog uuidd pollinate usbmux dnsmasq avahi rtkit ntp chrony
  statd rpc postfix postdrop dbus halt shutdown operator ftp apache nginx mysql postgres redis mongodb rabbitmq git
  sudo wheel admin adm staff users shadow disk kmem tty dialout fax voice cdrom floppy tape audio video dip plugdev
  netdev input kvm render sgx crontab utmp docker lxd lxc libvirt libvirt-qemu incus podman ssh ssl-cert puppet
  ansible vagrant bascule bascule-jump all none default`.split(/\s+/),
);

/** useradd and the node program accept these names. A dot is left out, since sudo skips files with one in sudoers.d. */
const VALID_NAME = /^[a-z_][a-z0-9_-]{0,31}$/;

/** Says why a text cannot be the name of a person's Linux account, or returns undefined when it can. */
export function whyNotAccountName(name: string): string | undefined {
  if (name.length > 32) return `${name} has ${name.length} characters, Linux takes 32`;
  if (/^[0-9-]/.test(name)) return `${name} begins with ${name.charAt(0)}, and an account begins with a letter or _`;
  if (!VALID_NAME.test(name)) return 'an account name has lower-case letters, digits, _ and -';
  if (!/[a-z]/.test(name)) return `${name} has no letter`;
  if (SYSTEM_NAMES.has(name) || name.startsWith('systemd') || isPlaceholderName(name))
    return `${name} is an account or group of the system`;
  return undefined;
}

/**
 * An account is named by the alias, or else by the GitHub login in lower case. Throws bad-input for an unusable name.
 */
export function linuxAccountName(login: string, alias?: string): string {
  const name = alias ?? login.toLowerCase();
  const flaw = whyNotAccountName(name);
  if (flaw === undefined) return name;
  return fail('bad-input', {
    what: `${alias ?? login} cannot be the name of a Linux account`,
    why: flaw,
    next: cardText`choose another account name: ${commandText('person add', { person: '…', github: login, name: '…' })}`,
  });
}
