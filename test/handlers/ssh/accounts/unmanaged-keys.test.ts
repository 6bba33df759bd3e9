import { expect, test } from 'vitest';
import { findUnmanagedKeys } from '../../../../handlers/ssh/accounts/unmanaged-keys.ts';
import { key, user } from '../../../support/commands/fake-access.ts';
import { account, contextOf, GRANTED_KEY, HAS_ACCESS, type Scenario } from '../scenario.ts';

async function search(scenario: Scenario) {
  const users = (scenario.users ?? []).map((one) => ({
    ...one,
    keys: one.keys.map((line) => ({ ...line, file: `${one.home}/.ssh/authorized_keys` })),
  }));
  const context = contextOf({ ...scenario, users });
  const cluster = { name: 'off', reader: context.everything, nodes: context.nodes };
  const wanted = { person: 'alice', login: 'Alice-Hub', vmid: 103 };
  const { strays, forgotten, unseen } = await findUnmanagedKeys(wanted, cluster as never, context);
  expect(unseen).toEqual([]);
  const fates = strays.map(({ user, ownsAccount, grantId = 'none', staysOpen }) =>
    ownsAccount ? `${user.name} ends as ${grantId}` : `${user.name} loses lines${staysOpen ? ' and stays open' : ''}`,
  );
  return [...fates, ...forgotten.map(({ user }) => `${user} may be hers`)].join(', ');
}

/** The history knows neither the grant r-8 nor r-9, and GitHub no longer has the key `lost`. */
const [HERS, LOST, OF_BOB] = [key('alice', 'bascule:r-1'), key('lost', 'bascule:r-1'), key('bob', 'bascule:r-9')];
const BY_HAND = key('carol');
const alias = { there: { people: [{ id: 'alice', name: 'Alice', alias: 'ali' }] } };
const bobs = { person: 'bob', id: 'r-9', user: 'shared', fingerprints: [OF_BOB.fingerprint ?? ''] };

// biome-ignore format: this is a table
test.each<[string, Scenario, string]>([
  ['her account with a grant is left to that', HAS_ACCESS, ''],
  ['also in a guest with a new MAC address', { ...HAS_ACCESS, guest: { mac: 'BC:24:11:00:09:09' } }, ''],
  ['a grant for another account does not hide one without', { grants: [{}], users: [account(), user('old', { keys: [key('alice', 'bascule:r-8')] })] }, 'old ends as r-8'],
  ['an account with her line ends, despite a key that was added by hand', { users: [user('old', { keys: [HERS, BY_HAND] })] }, 'old ends as r-1'],
  ['an account with her name ends, though only such a key is left', { users: [user('alice-hub', { keys: [BY_HAND] })] }, 'alice-hub ends as r-1'],
  ['but not in a guest without a MAC address', { guest: { mac: undefined }, users: [user('alice-hub', { keys: [BY_HAND] })] }, ''],
  ['nor if its last grant was somebody else’s', { revoked: [{ person: 'bob' }], users: [user('alice-hub', { keys: [BY_HAND] })] }, ''],
  ['her alias counts in the place of her login', { ...alias, users: [user('ali'), user('alice-hub')] }, 'ali ends as r-1'],
  ['a line is hers that came with her account', { users: [user('alice-hub', { keys: [LOST] })] }, 'alice-hub ends as r-1'],
  ['but not in an account of another name', { users: [user('other', { keys: [LOST] })] }, ''],
  ['a later line in her account is only named', { users: [user('alice-hub', { keys: [OF_BOB] })] }, 'alice-hub may be hers'],
  ['unless her grant ends that account anyway', { grants: [{}], users: [account({ keys: [GRANTED_KEY, OF_BOB] })] }, ''],
  ['a grant in another guest or account does not', { grants: [{ vmid: 117, id: 'r-2' }, { user: 'second', id: 'r-3' }], users: [user('alice-hub', { keys: [OF_BOB] })] }, 'alice-hub may be hers'],
  ['any line of the bot is hers in the account with her id', { users: [user('alice', { keys: [OF_BOB] })] }, 'alice ends as r-9'],
  ['an account with another forgotten line stays open', { users: [user('alice-hub', { keys: [HERS, OF_BOB] })] }, 'alice-hub loses lines and stays open'],
  ['which is not said of one that the bot has not made', { users: [user('shared', { ours: false, note: '', keys: [HERS] })] }, 'shared loses lines'],
  ['nor of one that has somebody else’s grant', { grants: [bobs], users: [user('shared', { keys: [HERS] })] }, 'shared loses lines'],
  ['nor of one that a grant in its original uses', { grants: [{ ...bobs, vmid: 117 }], users: [user('shared', { keys: [HERS, OF_BOB] })] }, 'shared loses lines'],
  ['nor of one that is locked', { users: [user('shared', { shell: '/bascule-locked/bin/bash/nologin', keys: [HERS, OF_BOB] })] }, 'shared loses lines'],
])('when Alice’s access ends, %s', async (_, scenario, expected) => {
  expect(await search(scenario)).toBe(expected);
});
