import { expect, test } from 'vitest';
import { findRoomToMake, wordRoomToMake } from '../../../../handlers/node/return/make-room.ts';
import type { JudgedKeptDisks } from '../../../../src/core/old-disks/read.ts';
import { blocksIn } from '../../../../src/core/text/folded.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import { judgedKept, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const ONLY_COPY = judgedKept({ contents: { unsaved: [OLD_DISK] } });
const OTHER = judgedKept({ aside: setAside({ vmid: 104 }) });

async function offered(kept: JudgedKeptDisks[], verbs: string[]) {
  const nodes = fakeNodes(['ovh2'], { hello: async () => ({ verbs }) as never });
  return wordRoomToMake(await findRoomToMake('ovh2', kept, new Map([[103, 'local-zfs']]), { nodes, zone: 'UTC' }));
}

test.each<[string, JudgedKeptDisks[], string[] | undefined]>([
  ['the old disks of the guest that stays', [judgedKept(), OTHER], ['103']],
  ['those of others, if its own are the only copy', [ONLY_COPY, OTHER], ['104']],
  ['no only copy', [ONLY_COPY], undefined],
  ['none on another storage', [judgedKept({ volids: ['other:subvol-103-disk-0'] })], undefined],
])('to make room, a return offers %s', async (_, kept, vmids) => {
  expect((await offered(kept, ['guest.free'])).offers?.map(({ options }) => options['vmid'])).toEqual(vmids);
});

test('root gets lines where the node does not let the bot delete', async () => {
  const { lines, offers } = await offered([judgedKept()], []);
  expect([lines.flatMap(blocksIn)[0]?.says.includes(`pvesm free ${OLD_DISK}`), offers]).toEqual([true, undefined]);
});
