import { test } from 'vitest';
import { LEASE } from '../container.ts';
import { eachTestHasNode, expectRefusal, inContainer } from '../scenario.ts';
import { KEY, setKey, WITH_ACCOUNTS } from './guest-with-accounts.ts';

eachTestHasNode(WITH_ACCOUNTS);

test('no key is written whose end an old sshd could not read', () =>
  expectRefusal(setKey(`${LEASE} ${KEY}`), 'refused: does not answer with its local time', {
    'root/usr/sbin/sshd': 'OpenSSH_8.4p1',
    ...inContainer('bascule-date', 'echo never'),
  }));
