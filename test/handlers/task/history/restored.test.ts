import { expect, test } from 'vitest';
import { findUndoneDestroys } from '../../../../handlers/task/history/restored.ts';
import { fail } from '../../../../src/core/failure.ts';

const GUEST = { vmid: 103, type: 'lxc', name: 'wiki', node: 'ovh1', mac: 'AA', volumes: [{}] };

interface Past {
  /** The time and the network card of each. */
  readonly backups?: readonly (readonly [number, string])[];
  /** The record of settings has known this guest since then. */
  readonly recordedSince?: number;
  readonly isSilent?: true;
}

/** The tasks begin at 100, 200 and so on. One that ends in `!` has failed. */
async function undone(types: string, { backups = [], recordedSince, isSilent }: Past) {
  const tasks = types.split(' ').map((type, index) => ({
    type: `vz${type.replace('!', '')}`,
    id: '103',
    start: (index + 1) * 100,
    exit: type.endsWith('!') ? 'it failed' : 'OK',
  }));
  const found = backups.map(([at, mac]) => ({ at, mac, volid: `pbs:backup/ct/103/${at}` }));
  const reader = {
    backups: async () => (isSilent ? fail('unavailable', { what: 'w', why: 'no answer', next: 'n' }) : { found }),
    guestDetail: async () => GUEST,
    backupGuest: async (_: string, volid: string) => ({
      mac: found.find((one) => one.volid === volid)?.mac,
      setup: {},
    }),
  };
  const record = recordedSince === undefined ? undefined : { since: recordedSince * 1000, last: { at: 1e9 } };
  const destroys = await findUndoneDestroys(GUEST as never, tasks as never, record as never, { reader } as never);
  return destroys.map(({ start }) => start);
}

// biome-ignore format: this is a table
test.each<[string, string, Past, number[]]>([
  ['a restore of its own backup undoes it', 'destroy restore', { backups: [[50, 'AA']] }, [100]],
  ['so does the second try', 'destroy restore! restore', { backups: [[50, 'AA']] }, [100]],
  ['and so each time', 'destroy restore destroy restore', { backups: [[50, 'AA']] }, [300, 100]],
  ['another guest’s backup does not', 'destroy restore', { backups: [[50, 'BB'], [250, 'AA']], recordedSince: 1 }, []],
  ['nor does a rebuild with the same card', 'destroy create restore', { backups: [[50, 'AA']] }, []],
  ['a guest that had the number in between is another', 'destroy create destroy restore', { backups: [[50, 'AA']] }, []],
  ['an earlier guest’s end stays one', 'destroy create destroy restore', { backups: [[50, 'BB'], [250, 'AA']] }, [300]],
  ['once the backup is pruned, the record of settings knows', 'destroy restore', { recordedSince: 1 }, [100]],
  ['as it does while the storage is silent', 'destroy restore', { recordedSince: 1, isSilent: true }, [100]],
  ['unless it has begun since', 'destroy restore', { recordedSince: 250 }, []],
  ['without either, nothing is assumed', 'destroy restore', {}, []],
])('a destroy in a history: %s', async (_, types, past, expected) => expect(await undone(types, past)).toEqual(expected));
