import { test } from 'vitest';
import { lackingGuestCheck } from '../../../handlers/checks/lacking-guest.ts';
import { answering, around, guest, off } from '../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../support/commands/set-aside.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { start } from './sample-changes.ts';

const lacking = (aside = {}, lack: object = { lacks: ['mp0 /srv'] }) =>
  around({ kept: keeping([setAside(aside)], 0, { unsaved: [], ...lack }) });
const restore = { type: 'vzrestore', exit: 'OK', start: setAside().until + 60 };
const neverRan = answering({ disksOf: async () => [OLD_DISK], tasks: async () => ({ tasks: [restore] }) as never });
const stopped = guest(103, { status: 'stopped' });

// biome-ignore format: this is a table
test.each<Row>([
  ['a start names what the guest was restored without', start({ vmid: 103 }), [risk('not-in-backup', 103, 'mp0 /srv')], lacking(), stopped],
  ['a guest that lacks nothing starts unwarned', start({ vmid: 103 }), NOTHING, lacking({}, {}), stopped],
  ['so does another with its number', start({ vmid: 103 }), NOTHING, lacking({ name: 'other' }), stopped],
  ['a start names the newer old disks of a guest that never ran', start({ vmid: 103 }), [risk('newer-copy', 103, 'old disks on ovh2')], lacking({}, {}), stopped, neverRan],
  ['but not while their node is off', start({ vmid: 103 }), NOTHING, lacking({}, {}), stopped, neverRan, off('ovh2')],
  ['a guest that runs already starts unwarned', start({ vmid: 103 }), NOTHING, lacking()],
])('%s', (_, ...row) => expectFindings(lackingGuestCheck, ...row));
