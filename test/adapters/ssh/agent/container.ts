import { generateKeyPairSync } from 'node:crypto';
import { afterEach, beforeEach, expect } from 'vitest';
import { type Answered, type NodeWorld, openNode } from './world.ts';

/** A make-believe container that keeps real files, for the verbs of the node's program. */
export let node: NodeWorld;

/** A new one for each test of the file that calls this. */
export function eachTestHasContainer(): void {
  beforeEach(() => {
    node = openNode();
    node.guest(103, 'hostname: web\nrootfs: local-zfs:subvol-103-disk-0,size=8G\nunprivileged: 1\n');
    node.write(
      'root/etc/passwd',
      'root:x:0:0:root:/root:/bin/bash\nwww-data:x:33:33::/var/www:/usr/sbin/nologin\nolga:x:1000:1000:Olga:/home/olga:/bin/bash\n',
    );
    node.write('root/etc/shadow', 'root:*:1:0:99999:7:::\nwww-data:*:1:0:99999:7:::\nolga:$y$secret:1:0:99999:7:::\n');
    node.write('root/etc/group', 'root:x:0:\nsudo:x:27:olga\n');
  });
  afterEach(() => node.remove());
}

/** Another program, with these settings and no container yet. */
export function openInstead(options: Parameters<typeof openNode>[0]): void {
  node.remove();
  node = openNode(options);
}

/** `ssh-ed25519 AAAA…` of a new key. */
export function key(type: 'ed25519' | 'rsa' = 'ed25519', bits = 2048): string {
  const text = (value: string | Buffer): Buffer => {
    const body = Buffer.from(value as string);
    const length = Buffer.alloc(4);
    length.writeUInt32BE(body.length);
    return Buffer.concat([length, body]);
  };
  const pair = type === 'rsa' ? generateKeyPairSync('rsa', { modulusLength: bits }) : generateKeyPairSync('ed25519');
  const jwk = pair.publicKey.export({ format: 'jwk' });
  const number = (value: string): Buffer => {
    const bytes = Buffer.from(value, 'base64url');
    return bytes[0]! & 0x80 ? Buffer.concat([Buffer.from([0]), bytes]) : bytes;
  };
  const blob =
    type === 'rsa'
      ? Buffer.concat([text('ssh-rsa'), text(number(jwk.e!)), text(number(jwk.n!))])
      : Buffer.concat([text('ssh-ed25519'), text(Buffer.from(jwk.x!, 'base64url'))]);
  return `ssh-${type} ${blob.toString('base64')}`;
}

export const expectKind = (answered: Answered, kind: string): string => {
  expect(answered.answer.ok, JSON.stringify(answered.answer)).toBe(false);
  expect(answered.answer.error.kind).toBe(kind);
  return answered.answer.error.why;
};
export const result = async (verb: string, args: object, mode = 'run') => {
  const { answer } = await node.ask(verb, args, mode);
  expect(answer.error).toBeUndefined();
  return answer.result;
};
export const MARKER = 'bascule:run-1';
export const LEASE = 'expiry-time="20261121T0000Z"'.replace('T', '');

export const hello = { v: 1, id: 'run-1', verb: 'hello', mode: 'run', args: {} };
