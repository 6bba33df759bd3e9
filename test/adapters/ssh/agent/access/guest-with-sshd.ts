import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { node, openInstead, result } from '../container.ts';

export const vmid = 103;

export function put(path: string, text = ''): void {
  mkdirSync(dirname(node.inside(path)), { recursive: true });
  writeFileSync(node.inside(path), text);
}

export const socket = (local: string, uid = 0) =>
  ` 0: ${local} 00000000:0000 0A 0:0 0:0 0 ${uid} 0 ${Number.parseInt(local.slice(-4), 16)} 1\n`;
export const login = async () => (await result('ct.users', { vmid, login: 'alice' })).login;

export function makeGuestWithSshd(): void {
  openInstead({ readyWait: 0 });
  node.guest(vmid, 'hostname: web\n');
  rmSync(node.inside('home/olga'), { recursive: true });
  for (const file of ['etc/shadow', 'etc/group', 'usr/bin/apt-get']) put(file);
  put('etc/passwd', 'root:x:0:0:root:/root:/bin/sh\n');
  put('usr/sbin/sshd', 'OpenSSH_10.0p2');
  put('proc/net/tcp', socket('00000000:0016'));
}
