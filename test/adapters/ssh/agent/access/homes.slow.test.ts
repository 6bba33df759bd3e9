import { chownSync, readdirSync, rmSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { eachTestHasContainer, key, MARKER, MARKER as marker, node, result } from '../container.ts';
import { eachTestHasNode, expectRefusal } from '../scenario.ts';
import { WITH_ACCOUNTS } from './guest-with-accounts.ts';
import { makeGuestWithSshd, put, vmid } from './guest-with-sshd.ts';

// Only root can give files away.
describe.runIf(process.getuid?.() === 0)('uids', () => {
  eachTestHasContainer();
  beforeEach(makeGuestWithSshd);
  async function add(user: string, more = {}): Promise<string> {
    await result('ct.user.ensure', { vmid, user, marker: MARKER, sudo: false, ...more });
    const fields = node.read('root/etc/passwd').trim().split('\n').at(-1)!.split(':');
    return `${fields[2]} ${fields[5]}`;
  }

  test('stay with the home of a removed account, which gets both back without its old keys', async () => {
    expect(await add('alice')).toBe('1000 /home/alice');
    put('home/alice/.ssh/authorized_keys', `${key()} by-hand\n`);
    await result('ct.user.remove', { vmid, user: 'alice', home: 'keep' });
    expect(await result('ct.users', { vmid, homes: true })).toMatchObject({ users: [], homes: [] });
    expect(await add('bob')).toBe('1001 /home/bob');
    expect(await add('alice')).toBe('1000 /home/alice');
    expect(readdirSync(node.inside('home/alice/.ssh'))).toEqual(['authorized_keys.former']);
  });

  test('and homes of a name that goes to another person are not given out again, to anybody', async () => {
    const remove = () => result('ct.user.remove', { vmid, user: 'alice', home: 'keep' });
    await add('alice');
    await remove();
    expect(await add('alice', { newHome: true })).toBe('1001 /home/alice.2');
    await remove();
    expect(await add('alice')).toBe('1001 /home/alice.2');
    await remove();
    rmSync(node.inside('home/alice.2'), { recursive: true });
    expect(await add('alice')).toBe('1002 /home/alice.2');
  });

  test('of homes that an earlier version left or gave away are reported, and not given out', async () => {
    await add('bob');
    for (const [name, uid] of Object.entries({ alice: 1000, carol: 1001 })) {
      put(`home/${name}/.netrc`);
      chownSync(node.inside(`home/${name}`), uid, uid);
    }
    expect((await result('ct.users', { vmid, homes: true })).homes).toEqual([
      { path: '/home/alice', uid: 1000, owner: 'bob' },
      { path: '/home/carol', uid: 1001, owner: null },
    ]);
    expect(await add('alice')).toBe('1002 /home/alice.2');
    expect(await add('carol')).toBe('1001 /home/carol');
  });
});

describe('guards', () => {
  eachTestHasNode(WITH_ACCOUNTS);

  test('no home is made below a base that is no plain path', () =>
    expectRefusal(['ct.user.ensure', { vmid, marker, user: 'alice', sudo: false }], 'refused: is no plain path', {
      'root/etc/default/useradd': 'HOME=/home;id\n',
    }));
});
