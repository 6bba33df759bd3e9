import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, key, LEASE, MARKER, MARKER as marker, node, result } from '../container.ts';
import {
  breaking,
  type Call,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  GONE,
  give,
  node as guardedNode,
  inContainer,
  link,
  type Row,
  resultOf,
  withMode,
} from '../scenario.ts';
import { KEY, KEYS, PASSWD, setKey, WITH_ACCOUNTS } from './guest-with-accounts.ts';

eachTestHasContainer();

describe('in a container that somebody else made', () => {
  beforeEach(() => {
    node.guest(103, 'hostname: web\nunprivileged: 1\n');
    node.write(
      'root/etc/passwd',
      'olga:x:1000:1000:Olga:/home/olga:/bin/bash\ngone:x:1001:1001::/home/gone:/bin/bash\n',
    );
    node.write('root/etc/shadow', 'olga:*:1:0:99999:7:::\ngone:*:1:0:99999:7:::\n');
    node.write('root/etc/group', 'sudo:x:27:\n');
  });

  const file = 'root/home/olga/.ssh/authorized_keys';
  const set = async (lines: readonly string[], user = 'olga', mode = 'run') =>
    (await node.ask('ct.keys.set', { vmid: 103, user, marker: MARKER, lines }, mode)).answer;
  const olga = async () => (await node.ask('ct.users', { vmid: 103 })).answer.result.users[0];

  describe('a key file', () => {
    test('of DOS lines: our line is known and replaced, foreign ones stay byte for byte and are told right', async () => {
      const [foreign, old, fresh] = [key(), key(), key()];
      node.write(file, `# by hand\r\n${foreign} laptop\r\n${old} ${MARKER}\r\n`);
      const told = (await olga()).keys;
      expect(told.map((one: { ours: boolean; comment: string }) => [one.ours, one.comment])).toEqual([
        [false, 'laptop'],
        [true, MARKER],
      ]);
      const printed = execFileSync('ssh-keygen', ['-lf', '-'], { input: `${foreign}\n`, encoding: 'utf8' });
      expect(told[0].fingerprint).toBe(printed.split(' ')[1]);
      expect((await set([`${fresh} ${MARKER}`])).result).toMatchObject({ changed: true, replaced: 1, troubles: [] });
      expect(node.read(file)).toBe(`# by hand\r\n${foreign} laptop\r\n${fresh} ${MARKER}\n`);
    });

    test('without a line break at its end gets one before our line, and only then', async () => {
      const [foreign, ours] = [key(), key()];
      node.write(file, `${foreign} laptop`);
      expect((await set([])).result).toMatchObject({ changed: false });
      expect(node.read(file)).toBe(`${foreign} laptop`);
      await set([`${ours} ${MARKER}`]);
      expect(node.read(file)).toBe(`${foreign} laptop\n${ours} ${MARKER}\n`);
    });

    test('larger than 256 KiB is told as that, and neither read to its end nor written', async () => {
      const huge = `# ${'x'.repeat(300_000)}\n`;
      node.write(file, huge);
      expect((await olga()).troubles).toEqual(['/home/olga/.ssh/authorized_keys: it is larger than 262144 bytes']);
      const { error } = await set([`${key()} ${MARKER}`]);
      expect([error.kind, error.why]).toEqual(['refused', expect.stringContaining('larger than 262144 bytes')]);
      expect(node.read(file)).toBe(huge);
    });

    test.each(['chmod', 'mv'])(
      'whose writing fails at %s stays as it was, and nothing is left beside it',
      async (program) => {
        const foreign = `${key()} laptop\n`;
        node.write(file, foreign);
        node.write(`broken-${program}`, '');
        expect((await set([`${key()} ${MARKER}`])).ok).toBe(false);
        expect(node.read(file)).toBe(foreign);
        expect(readdirSync(node.inside('home/olga/.ssh'))).toEqual(['authorized_keys']);
      },
    );

    test('that is a folder is refused', async () => {
      mkdirSync(node.inside('home/olga/.ssh/authorized_keys'));
      expect((await set([`${key()} ${MARKER}`])).error).toMatchObject({ kind: 'refused' });
      expect((await olga()).troubles[0]).toBe('/home/olga/.ssh/authorized_keys is a directory');
    });
  });

  describe('a home', () => {
    test('that is missing is named, and there is nothing to take away in it', async () => {
      const { error } = await set([`${key()} ${MARKER}`], 'gone');
      expect(error).toMatchObject({ kind: 'refused', why: 'its home folder /home/gone is missing' });
      expect((await set([], 'gone')).result).toMatchObject({
        changed: false,
        troubles: ['its home folder /home/gone is missing'],
      });
      expect((await set([], 'gone', 'probe')).result.state).toBe('already');
      const { users } = (await node.ask('ct.users', { vmid: 103 })).answer.result;
      expect(users[1]).toMatchObject({ name: 'gone', troubles: ['its home folder /home/gone is missing'] });
    });

    test.each([
      ['home/olga', 0o775, '/home/olga can be written by others (mode 0775), so sshd takes no key'],
      ['home/olga/.ssh', 0o707, '/home/olga/.ssh can be written by others (mode 0707), so sshd takes no key'],
    ])(
      'in which sshd trusts no key for the mode of %s: it is said, before and after',
      async (folder, mode, trouble) => {
        chmodSync(node.inside(folder), mode);
        expect((await olga()).troubles).toEqual([trouble]);
        expect((await set([`${key()} ${MARKER}`])).result).toMatchObject({ changed: true, troubles: [trouble] });
        chmodSync(node.inside(folder), 0o755);
        expect((await olga()).troubles).toEqual([]);
      },
    );

    test('in which sshd trusts no key for the mode of the file: it is said until ours stands in its place', async () => {
      node.write(file, `${key()} laptop\n`);
      chmodSync(node.inside('home/olga/.ssh/authorized_keys'), 0o664);
      const trouble = '/home/olga/.ssh/authorized_keys can be written by others (mode 0664), so sshd takes no key';
      expect((await olga()).troubles).toEqual([trouble]);
      expect((await set([])).result).toMatchObject({ changed: false, troubles: [trouble] });
      expect((await set([`${key()} ${MARKER}`])).result).toMatchObject({ changed: true, troubles: [] });
      expect((await olga()).troubles).toEqual([]);
    });

    test('whose .ssh is a link is told and not written through', async () => {
      rmSync(node.inside('home/olga/.ssh'), { recursive: true });
      mkdirSync(join(node.folder, 'elsewhere'));
      symlinkSync(join(node.folder, 'elsewhere'), node.inside('home/olga/.ssh'));
      writeFileSync(join(node.folder, 'elsewhere/authorized_keys'), `${key()} laptop\n`);
      expect((await olga()).troubles).toEqual(['/home/olga/.ssh is a symbolic link']);
      expect((await set([`${key()} ${MARKER}`])).error).toMatchObject({
        kind: 'refused',
        why: '/home/olga/.ssh is a symbolic link',
      });
      expect(readdirSync(join(node.folder, 'elsewhere'))).toEqual(['authorized_keys']);
    });
  });

  test('the account that is nobody belongs to the system, adopted or not', async () => {
    node.write('root/etc/passwd', 'nobody:x:65534:65534::/:/usr/sbin/nologin\n');
    const ask = { vmid: 103, user: 'nobody', sudo: false, marker: MARKER, adopt: true };
    expect((await node.ask('ct.user.ensure', ask)).answer.error).toMatchObject({ kind: 'forbidden' });
  });
});

describe('ct.keys.set', () => {
  const file = 'root/home/olga/.ssh/authorized_keys';
  const set = (lines: string[], mode = 'run', marker = MARKER) =>
    node.ask('ct.keys.set', { vmid: 103, user: 'olga', marker, lines }, mode);

  test('replaces only its own lines; foreign ones stay byte for byte', async () => {
    const foreign = `# mine\n  ${key()} bascule:run-1x \n\tbroken line\r\n${key()} olga, no newline`;
    node.write(file, foreign);
    const [first, second] = [key(), key()];
    expect((await set([`restrict,pty,${LEASE} ${first} ${MARKER}`])).answer.result).toMatchObject({
      changed: true,
      lines: 1,
    });
    expect(node.read(file)).toBe(`${foreign}\nrestrict,pty,${LEASE} ${first} ${MARKER}\n`);
    expect((await set([`${second} ${MARKER}`])).answer.result).toMatchObject({ changed: true, replaced: 1 });
    expect(node.read(file)).toBe(`${foreign}\n${second} ${MARKER}\n`);
    expect((await set([`${second} ${MARKER}`])).answer.result).toMatchObject({ changed: false });
    expect((await set([])).answer.result).toMatchObject({ changed: true, lines: 0 });
    expect(node.read(file)).toBe(`${foreign}\n`);
    expect(statSync(node.inside('home/olga/.ssh/authorized_keys')).mode & 0o777).toBe(0o600);
    expect(readdirSync(node.inside('home/olga/.ssh'))).toEqual(['authorized_keys']);
  });

  test('probes as absent, partial, done, and already when nothing is to be there', async () => {
    const [first, second] = [`${key()} ${MARKER}`, `${key()} ${MARKER}`];
    const state = async (lines: string[]) => (await set(lines, 'probe')).answer.result.state;
    expect(await state([first, second])).toBe('absent');
    expect(await state([])).toBe('already');
    await set([first]);
    expect(await state([first, second])).toBe('partial');
    await set([second, first]);
    expect(await state([first, second])).toBe('done');
    expect(await state([])).toBe('absent');
  });

  test('makes the folder when there is none', async () => {
    await node.ask('ct.user.ensure', { vmid: 103, user: 'alice', sudo: false, marker: MARKER });
    const line = `${key()} ${MARKER}`;
    await result('ct.keys.set', { vmid: 103, user: 'alice', marker: MARKER, lines: [line] });
    expect(node.read('root/home/alice/.ssh/authorized_keys')).toBe(`${line}\n`);
    expect(statSync(node.inside('home/alice/.ssh')).mode & 0o777).toBe(0o700);
  });

  test('takes over foreign lines where they stand, lets nobody else in, and gives them back byte for byte', async () => {
    const [mine, hers, other] = [key(), key(), key()];
    const foreign = `# by mkuser\n  ${mine}  olga@laptop \r\nfrom="10.0.0.0/8" ${mine} olga@office\n${hers}\n${other} olga's friend\n${mine}`;
    node.write(file, foreign);
    const adopt = (lines: string[], how = 'adopt', mode = 'run') =>
      node.ask('ct.keys.set', { vmid: 103, user: 'olga', marker: MARKER, lines, foreign: how }, mode);
    const lines = [`${mine} ${MARKER}`, `${hers} ${MARKER}`];
    const state = async (how: string) => (await adopt(lines, how, 'probe')).answer.result.state;
    expect([await state('adopt'), await state('release')]).toEqual(['absent', 'already']);
    expectKind(await adopt([...lines, `${key()} ${MARKER}`]), 'changed');
    expectKind(await adopt([`${LEASE} ${mine} ${MARKER}`]), 'bad-input');
    expect(node.read(file)).toBe(foreign);
    expect((await adopt(lines)).answer.result).toMatchObject({ changed: true, lines: 2 });
    expect(node.read(file)).toBe(
      `# by mkuser\n  ${mine} ${MARKER}  olga@laptop \r\nfrom="10.0.0.0/8" ${mine} olga@office\n${hers} ${MARKER}\n${other} olga's friend\n${mine} ${MARKER}`,
    );
    expect([await state('adopt'), await state('release')]).toEqual(['done', 'absent']);
    const { users } = await result('ct.users', { vmid: 103 });
    expect(users[0].keys.map((found: { ours: boolean }) => found.ours)).toEqual([true, false, true, false, true]);
    expect((await adopt(lines)).answer.result).toMatchObject({ changed: false });
    expect((await adopt(lines, 'release')).answer.result).toMatchObject({ changed: true });
    expect(node.read(file)).toBe(foreign);
    await adopt(lines);
    expect((await set([])).answer.result).toMatchObject({ changed: true, replaced: 3 });
    expect(node.read(file)).toBe(`# by mkuser\nfrom="10.0.0.0/8" ${mine} olga@office\n${other} olga's friend\n`);
  });

  test('writes and reads as the user, never as root', async () => {
    node.write(file, `${key()} foreign\n`);
    await set([`${key()} ${MARKER}`]);
    const touching = node
      .calls()
      .filter(({ argv }) => argv.some((word) => word.includes('authorized_keys')) && !argv.includes('stat'));
    expect(touching.length).toBeGreaterThan(2);
    for (const { argv } of touching) expect(argv.slice(11, 13)).toEqual(['bascule-as', 'olga']);
  });

  test('does not follow a symbolic link in place of the file or its folder', async () => {
    symlinkSync('/etc/shadow', node.inside('home/olga/.ssh/authorized_keys'));
    expect(expectKind(await set([`${key()} ${MARKER}`]), 'refused')).toContain('is a symbolic link');
    expect(lstatSync(node.inside('home/olga/.ssh/authorized_keys')).isSymbolicLink()).toBe(true);
    await node.ask('ct.user.ensure', { vmid: 103, user: 'alice', sudo: false, marker: MARKER });
    symlinkSync('/root', node.inside('home/alice/.ssh'));
    const answered = await node.ask('ct.keys.set', {
      vmid: 103,
      user: 'alice',
      marker: MARKER,
      lines: [`${key()} ${MARKER}`],
    });
    expect(expectKind(answered, 'refused')).toContain('is a symbolic link');
    expect(readdirSync(node.inside('root'))).toEqual([]);
  });

  const good = key();
  const [type, base64] = good.split(' ') as [string, string];
  test.each([
    ['a command', `command="id" ${good} ${MARKER}`],
    ['an environment', `environment="LD_PRELOAD=x" ${good} ${MARKER}`],
    ['a tunnel', `tunnel="0" ${good} ${MARKER}`],
    ['an option after a good one', `restrict,command="id" ${good} ${MARKER}`],
    ['an option hidden behind quotes', `expiry-time="20260101Z",command="id\\"" ${good} ${MARKER}`],
    ['a local expiry', `expiry-time="202611210000" ${good} ${MARKER}`],
    ['an authority', `cert-authority ${good} ${MARKER}`],
    ['a name to forward to', `permitopen="db.internal:5432" ${good} ${MARKER}`],
    ['two lines in one', `${good} ${MARKER}\n${good} ${MARKER}`],
    ['another marker', `${good} bascule:run-2`],
    ['no marker', good],
    ['words after the marker', `${good} ${MARKER} and more`],
    ['a type that is weak', `ssh-dss ${base64} ${MARKER}`],
    ['a certificate', `ssh-ed25519-cert-v01@openssh.com ${base64} ${MARKER}`],
    ['a type that is not the blob’s', `ssh-rsa ${base64} ${MARKER}`],
    ['a blob cut short', `${type} ${base64.slice(0, -8)} ${MARKER}`],
    [
      'a blob with more behind it',
      `${type} ${Buffer.concat([Buffer.from(base64, 'base64'), Buffer.from('more')]).toString('base64')} ${MARKER}`,
    ],
    ['base64 that is none', `${type} ${base64.replace(/A/g, '*')} ${MARKER}`],
    ['a short RSA key', `${key('rsa', 1024)} ${MARKER}`],
    ['a comment only', `# ${good} ${MARKER}`],
  ])('refuses a line with %s', async (_, line) => {
    expectKind(await set([line]), 'bad-input');
    expect(node.calls()).toEqual([]);
  });

  test('an RSA key of 2048 bits and every allowed option pass', async () => {
    const options = `restrict,pty,agent-forwarding,port-forwarding,X11-forwarding,no-user-rc,from="10.0.0.0/8,!10.1.1.1",permitopen="10.1.0.103:22",expiry-time="20261121000000Z"`;
    const line = `${options} ${key('rsa')} ${MARKER}`;
    expect((await set([line])).answer.result).toMatchObject({ changed: true });
    expect(node.read(file)).toBe(`${line}\n`);
  });
});

describe('jump.keys.set', () => {
  const jump = `restrict,port-forwarding,permitopen="10.1.0.103:22",${LEASE}`;
  const set = (lines: string[], mode = 'run', user = 'bascule-jump', marker = MARKER) =>
    node.ask('jump.keys.set', { user, marker, lines }, mode);
  beforeEach(() =>
    node.write('passwd', 'root:x:0:0:root:/root:/bin/bash\nbascule-jump:x:998:998::/nonexistent:/usr/sbin/nologin\n'),
  );

  test('keeps the lines of other grants, and probes', async () => {
    const [first, second] = [`${jump} ${key()} ${MARKER}`, `${jump} ${key()} bascule:run-2`];
    expect((await set([first], 'probe')).answer.result.state).toBe('absent');
    expect((await set([first])).answer.result).toMatchObject({ changed: true });
    expect((await set([second], 'run', 'bascule-jump', 'bascule:run-2')).answer.result).toMatchObject({
      changed: true,
    });
    expect(node.read('jump/bascule-jump')).toBe(`${first}\n${second}\n`);
    expect((await set([first], 'probe')).answer.result.state).toBe('done');
    expect((await set([])).answer.result).toMatchObject({ changed: true, replaced: 1 });
    expect(node.read('jump/bascule-jump')).toBe(`${second}\n`);
    expect(readdirSync(join(node.folder, 'jump'))).toEqual(['bascule-jump']);
    expect(statSync(join(node.folder, 'jump/bascule-jump')).mode & 0o777).toBe(0o644);
  });

  test.each([
    ['restrict', `port-forwarding,permitopen="10.1.0.103:22",${LEASE}`],
    ['permitopen', `restrict,port-forwarding,${LEASE}`],
    ['expiry-time', 'restrict,port-forwarding,permitopen="10.1.0.103:22"'],
  ])('refuses a line without %s', async (missing, options) => {
    expect(expectKind(await set([`${options} ${key()} ${MARKER}`]), 'bad-input')).toContain(`lacks ${missing}`);
  });

  test('refuses a terminal, an account that is not listed, and one that has a shell', async () => {
    const line = `${jump} ${key()} ${MARKER}`;
    expect(expectKind(await set([`pty,${line}`]), 'bad-input')).toContain('may not have pty');
    expectKind(await set([line], 'run', 'root'), 'forbidden');
    node.write('passwd', 'bascule-jump:x:998:998::/home/x:/bin/bash\n');
    expect(expectKind(await set([line]), 'forbidden')).toContain('can run commands');
  });

  test('does not write through a link planted in its folder', async () => {
    writeFileSync(join(node.folder, 'victim'), 'untouched');
    symlinkSync(join(node.folder, 'victim'), join(node.folder, 'jump/bascule-jump'));
    expectKind(await set([`${jump} ${key()} ${MARKER}`]), 'forbidden');
    expect(readFileSync(join(node.folder, 'victim'), 'utf8')).toBe('untouched');
  });
});

describe('guards', () => {
  eachTestHasNode(WITH_ACCOUNTS);

  // biome-ignore format: this is a table
  test.each<Row>([
    ['options that do not add up to their line are not written', {}, setKey(`restrict,,pty ${KEY}`), 'bad-input: options that cannot be read'],
    ['a key file does not grow beyond what can be read again', { [KEYS]: `${'#'.repeat(262_100)}\n` }, setKey(), 'bad-input: would grow beyond 262144 bytes'],
    ['a container without stat is not taken for one without files', inContainer('stat', 'exit 127'), setKey(), 'unavailable: has no stat'],
    ['a stat that fails is not taken for missing files', inContainer('stat', 'exit 2'), setKey(), 'refused: stat in CT 103 said'],
    ['keys are not read as root where they cannot be read as their owner', { [KEYS]: KEY, ...inContainer('bascule-as', 'exit 127') }, setKey(), 'unavailable: has no runuser'],
    ['a container cannot pretend that it has stopped', inContainer('cat', failing('Failed to get init pid')), setKey(), 'refused: cat in CT 103 said'],
    ['keys that do not read back are in doubt', inContainer('bascule-replace', 'cat > /dev/null'), setKey(), 'in-doubt: reads differently from what was written'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('a container that stops during a call is named as the cause', async () => {
    await give(inContainer('cat', `echo STOPPED > $NODE/state; ${failing('Failed to get init pid')}`));
    await expectFailure(setKey(), 'conflict: it stopped meanwhile');
  });

  const jumpLine = `restrict,port-forwarding,permitopen="10.1.0.103:22",${LEASE} ${KEY}`;
  const JUMP: Call = ['jump.keys.set', { user: 'bascule-jump', marker, lines: [jumpLine] }];
  const NEW_FILE = 'jump/bascule-jump.new';

  test('the jump account gets its line where nothing is wrong', async () => {
    await resultOf(...JUMP);
    expect(guardedNode.read('jump/bascule-jump')).toBe(`# nobody yet\n${jumpLine}\n`);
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
});
