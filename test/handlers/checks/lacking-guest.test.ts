import { test } from 'vitest';
import { lackingGuestCheck } from '../../../handlers/checks/lacking-guest.ts';
import { all, answering, around, guest, off } from '../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../support/commands/set-aside.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { start } from './sample-changes.ts';

const lacking = (aside = {}, lack: object = { lacks: ['mp0 /srv'] }) =>
  around({ kept: keeping([setAside(aside)], 0, { unsaved: [], ...lack }) });
const restore = { type: 'vzrestore', exit: 'OK', start: setAside().until + 60 };
const neverRan = answering({ disksOf: async () => [OLD_DISK], tasks: async () => ({ tasks: [restore] }) as never });
const stopped = guest(103, { status: 'stopped' });
const mac = 'BC:24:11:00:01:03';
const { until } = setAside();
const moving = (contents: object = {}) =>
  all(
    lacking({ cluster: 'spare', isNumberHeld: true, mac }, { since: until, ...contents }),
    stopped,
    guest(103, { mac }),
  );
const after = (type: string, start: number) =>
  answering({ tasks: async () => ({ tasks: [{ type, exit: 'OK', start }] }) as never });

// biome-ignore format: this is a table
test.each<Row>([
  ['a start names what the guest was restored without', start({ vmid: 103 }), [risk('not-in-backup', 103, 'mp0 /srv')], lacking(), stopped],
  ['a guest that lacks nothing starts unwarned', start({ vmid: 103 }), NOTHING, lacking({}, {}), stopped],
  ['so does another with its number', start({ vmid: 103 }), NOTHING, lacking({ name: 'other' }), stopped],
  ['a start names the newer old disks of a guest that never ran', start({ vmid: 103 }), [risk('newer-copy', 103, 'old disks on ovh2')], lacking({}, {}), stopped, neverRan],
  ['but not while their node is off', start({ vmid: 103 }), NOTHING, lacking({}, {}), stopped, neverRan, off('ovh2')],
  ['a start names the twin that is on its way here', start({ vmid: 103 }), [risk('newer-copy', 103, 'its twin wrote')], moving(), after('vzstart', until - 60)],
  ['but not once it was restored here', start({ vmid: 103 }), NOTHING, moving(), after('vzrestore', until + 60)],
  ['nor once it has arrived anywhere', start({ vmid: 103 }), NOTHING, moving({ hasGoneOn: true })],
  ['nor a stale twin that was set aside without a backup', start({ vmid: 103 }), NOTHING, moving({ since: undefined })],
  ['a guest that runs already starts unwarned', start({ vmid: 103 }), NOTHING, lacking()],
])('%s', (_, ...row) => expectFindings(lackingGuestCheck, ...row));
