import { expect, test } from 'vitest';
import { key, LEASE, MARKER as marker } from '../container.ts';
import {
  breaking,
  type Call,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  GONE,
  give,
  inContainer,
  link,
  node,
  type Row,
  resultOf,
  withMode,
} from '../scenario.ts';

/** Accounts, keys, the jump account and sshd. Root in the container decides what its programs say. */

const PASSWD = 'root:x:0:0:root:/root:/bin/sh\nolga:x:1000:1000:bascule=run-0:/home/olga:/bin/sh\n';
const KEYS = 'root/home/olga/.ssh/authorized_keys';
/** A socket of root that listens on port 22 of this address, as the kernel writes it. */
const listeningOn = (address: string): Given => ({
  'root/proc/net/tcp': ` 0: ${address}:0016 00000000:0000 0A 0:0 0:0 0 0 0 22 1\n`,
});

eachTestHasNode({
  'root/etc/passwd': PASSWD,
  'root/etc/shadow': '',
  'root/etc/group': '',
  'root/usr/sbin/sshd': 'OpenSSH_10.0p2',
  ...listeningOn('00000000'),
  passwd: 'bascule-jump:x:998:998::/nonexistent:/usr/sbin/nologin\n',
  'jump/bascule-jump': '# nobody yet\n',
});

const vmid = 103;
const KEY = `${key()} ${marker}`;
const USERS: Call = ['ct.users', { vmid }];
const REMOVE: Call = ['ct.user.remove', { vmid, user: 'olga', home: 'keep' }];
const setKey = (line = KEY): Call => ['ct.keys.set', { vmid, user: 'olga', marker, lines: [line] }];
const accounts = (count: number) =>
  Array.from({ length: count }, (_, at) => `u${at}:x:${2000 + at}:1::/home/olga:/bin/sh\n`).join('');

// biome-ignore format: this is a table
test.each<Row>([
  ['options that do not add up to their line are not written', {}, setKey(`restrict,,pty ${KEY}`), 'bad-input: options that cannot be read'],
  ['a key file does not grow beyond what can be read again', { [KEYS]: `${'#'.repeat(262_100)}\n` }, setKey(), 'bad-input: would grow beyond 262144 bytes'],
  ['a container without stat is not taken for one without files', inContainer('stat', 'exit 127'), setKey(), 'unavailable: has no stat'],
  ['a stat that fails is not taken for missing files', inContainer('stat', 'exit 2'), setKey(), 'refused: stat in CT 103 said'],
  ['keys are not read as root where they cannot be read as their owner', { [KEYS]: KEY, ...inContainer('bascule-as', 'exit 127') }, setKey(), 'unavailable: has no runuser'],
  ['a container cannot pretend that it has stopped', inContainer('cat', failing('Failed to get init pid')), setKey(), 'refused: cat in CT 103 said'],
  ['a container has at most 2000 accounts', { 'root/etc/passwd': accounts(2001) }, USERS, 'refused: names more than 2000'],
  ['at most 100 key files are read', { 'root/etc/passwd': accounts(101), [KEYS]: KEY, ...inContainer('bascule-as', ':') }, USERS, 'refused: more than 100 key files'],
  ['an account whose processes stay is not reported as removed', inContainer('userdel', 'exit 8'), REMOVE, 'conflict: its processes do not end'],
  ['an account that userdel keeps is not reported as removed', inContainer('userdel', failing('cannot lock')), REMOVE, 'refused: userdel in CT 103 said: cannot lock'],
  ['keys that do not read back are in doubt', inContainer('bascule-replace', 'cat > /dev/null'), setKey(), 'in-doubt: reads differently from what was written'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('no key is written whose end an old sshd could not read', () =>
  expectRefusal(setKey(`${LEASE} ${KEY}`), 'refused: does not answer with its local time', {
    'root/usr/sbin/sshd': 'OpenSSH_8.4p1',
    ...inContainer('bascule-date', 'echo never'),
  }));

test('no home is made below a base that is no plain path', () =>
  expectRefusal(['ct.user.ensure', { vmid, marker, user: 'alice', sudo: false }], 'refused: is no plain path', {
    'root/etc/default/useradd': 'HOME=/home;id\n',
  }));

test('a container that stops during a call is named as the cause', async () => {
  await give(inContainer('cat', `echo STOPPED > $NODE/state; ${failing('Failed to get init pid')}`));
  await expectFailure(setKey(), 'conflict: it stopped meanwhile');
});

const jumpLine = `restrict,port-forwarding,permitopen="10.1.0.103:22",${LEASE} ${KEY}`;
const JUMP: Call = ['jump.keys.set', { user: 'bascule-jump', marker, lines: [jumpLine] }];
const NEW_FILE = 'jump/bascule-jump.new';

test('the jump account gets its line where nothing is wrong', async () => {
  await resultOf(...JUMP);
  expect(node.read('jump/bascule-jump')).toBe(`# nobody yet\n${jumpLine}\n`);
});

// biome-ignore format: this is a table
test.each<Row>([
  ['the folder of the jump keys is not made on the way', { jump: GONE }, JUMP, 'unavailable: jump is missing'],
  ['no jump key is written into a folder that its group may write', { jump: withMode(0o775, FOLDER) }, JUMP, 'forbidden: only root can write'],
  ['no jump key is written into a folder that others may write', { jump: withMode(0o757, FOLDER) }, JUMP, 'forbidden: only root can write'],
  ['no jump key is written through a linked folder', { jump: link('nodestate') }, JUMP, 'forbidden: only root can write'],
  ['no jump key is written for an account that does not exist', { passwd: PASSWD }, JUMP, 'not-found: there is no account bascule-jump'],
  ['no jump key is written for an account with the uid of root', { passwd: 'bascule-jump:x:0:0::/:/usr/sbin/nologin\n' }, JUMP, 'forbidden: can run commands'],
  ['a file stays as it was if its new version cannot be made', breaking('sysopen', NEW_FILE), JUMP, 'unavailable: open: '],
  ['a file stays as it was if its new version cannot be written', breaking('syswrite', NEW_FILE), JUMP, 'unavailable: write: '],
  ['a file stays as it was if its new version does not reach the disk', breaking('sync', NEW_FILE), JUMP, 'unavailable: sync: '],
  ['a file stays as it was if its new version cannot get its mode', breaking('chmod', NEW_FILE), JUMP, 'unavailable: chmod: '],
  ['a file stays as it was if its new version fails when it is closed', breaking('close', NEW_FILE), JUMP, 'unavailable: close: '],
  ['no new version is left if it cannot get its name', breaking('rename', NEW_FILE), JUMP, 'unavailable: rename: '],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

const prepare = (install: string[], port = 22): Call => ['ct.ssh.prepare', { vmid, users: ['olga'], install, port }];
const SILENT_SSHD: Given = { 'root/proc/net/tcp': '', 'root/sbin/rc-service': '', start: '' };

// biome-ignore format: this is a table
test.each<Row>([
  ['a shell that answers in another form is not believed', inContainer('bascule-each', 'echo hello'), prepare([]), 'refused: the answer of sh in CT 103 cannot be read'],
  ['nothing is installed without a known package manager', { ...SILENT_SSHD, 'root/usr/sbin/sshd': GONE }, prepare(['sshd']), 'conflict: has none of apt, dnf and apk'],
  ['a package manager that installs nothing is not believed', { ...SILENT_SSHD, 'root/usr/sbin/sshd': GONE, 'root/sbin/apk': '', install: '' }, prepare(['sshd']), 'refused: it still lacks sshd'],
  ['an sshd that starts and does not listen is not ready', SILENT_SSHD, prepare(['sshd']), 'refused: was started, but does not listen'],
  ['an sshd on loopback alone is not ready', listeningOn('0100007F'), prepare([]), 'conflict: listens only on loopback'],
  ['an sshd on another port than the approved one is not ready', {}, prepare([], 2222), 'conflict: listens on port 22, and port 2222 was approved'],
  ['a sudo that does not read its folder is not ready', { 'root/etc/sudoers': 'root ALL=(ALL) ALL\n' }, prepare(['sudo']), 'conflict: does not read /etc/sudoers.d'],
  ['an sshd that keeps the person out is not ready', { 'root/etc/ssh/sshd_config': 'DenyUsers olga\n' }, prepare([]), 'conflict: its sshd has DenyUsers olga'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
