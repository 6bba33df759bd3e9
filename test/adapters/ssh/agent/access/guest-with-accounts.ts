import { key, MARKER as marker } from '../container.ts';
import type { Call, Given } from '../scenario.ts';

export const PASSWD = 'root:x:0:0:root:/root:/bin/sh\nolga:x:1000:1000:bascule=run-0:/home/olga:/bin/sh\n';
export const KEYS = 'root/home/olga/.ssh/authorized_keys';
/** A socket of root that listens on port 22 of this address, as the kernel writes it. */
export const listeningOn = (address: string): Given => ({
  'root/proc/net/tcp': ` 0: ${address}:0016 00000000:0000 0A 0:0 0:0 0 0 0 22 1\n`,
});

export const WITH_ACCOUNTS: Given = {
  'root/etc/passwd': PASSWD,
  'root/etc/shadow': '',
  'root/etc/group': '',
  'root/usr/sbin/sshd': 'OpenSSH_10.0p2',
  ...listeningOn('00000000'),
  passwd: 'bascule-jump:x:998:998::/nonexistent:/usr/sbin/nologin\n',
  'jump/bascule-jump': '# nobody yet\n',
};

export const vmid = 103;
export const KEY = `${key()} ${marker}`;
export const setKey = (line = KEY): Call => ['ct.keys.set', { vmid, user: 'olga', marker, lines: [line] }];
