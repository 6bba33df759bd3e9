import { test } from 'vitest';
import { whoseGuestCheck } from '../../../handlers/checks/whose-guest.ts';
import type { PlanChange } from '../../../src/core/changes/change.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { grantEntry, granted } from '../../support/commands/fake-access.ts';
import { aboutCluster, guest, hidden, inContext } from '../../support/commands/scenario.ts';
import { expectFindings, fact, NOTHING, type Row } from './findings.ts';

const access = (how: 'give' | 'end' = 'give'): PlanChange => ({
  kind: 'access',
  how,
  givenTo: 'dana',
  vmid: 103,
  does: [],
  countsAs: [],
});
const prod = guest(103, { tags: ['db', 'prod'] });
const notes = (description: string) => guest(103, { description });
const askedBy = (id: string) => inContext(({ asker }) => ({ asker: { ...asker, id } }));
const proxy = (vmid: number) => inContext(({ defaults }) => ({ defaults: { ...defaults, proxy: { vmid } as never } }));
/** All these grants have ended. The run `made` was a `ct create`. */
const past = (...grants: Partial<Grant>[]) =>
  inContext(({ kept }) => {
    const entries = grants.map((grant) => grantEntry(granted({ id: 'made', person: 'eli', ...grant })));
    const history = async () => entries.flatMap((entry) => [entry, { ...entry, value: null }]);
    return { kept: { ...kept, history, commandOf: async (run) => (run === 'made' ? 'ct create' : 'ssh grant') } };
  });
const ELIS = [fact('this guest was made for eli.')];

// biome-ignore format: one case on each line
test.each<Row>([
  ['names the tag, without a code', access(), [fact('this guest is tagged prod')], prod],
  ['passes an ordinary guest', access(), NOTHING, proxy(104)],
  ['passes the end of access', access('end'), NOTHING, prod, proxy(103)],
  ['names a guest that is not the plan’s target', access(), [fact('CT 103 robotoff is tagged')], prod, aboutCluster],
  ['says nothing of a hidden guest', access(), NOTHING, prod, hidden(103)],
  ['names the proxy', access(), [fact('Reverse proxy')], proxy(103)],
  ['names with whose login it was created, whatever its notes say', access(), ELIS, past({}), notes('ours')],
  ['warns whoever only asked for it', access(), ELIS, past({}), notes('Made for dana by Bascule')],
  ['warns somebody who was let in later', access(), ELIS, past({}, { id: 'later', person: 'dana' })],
  ['names the owner of a VM, and not who asked for it', access(), ELIS, notes('Made for fay by Bascule\nSSH keys of eli (GitHub e)')],
  ['passes what was made for the team', access(), NOTHING, notes('Made for eli by Bascule')],
  ['does not take its first user for its owner', access(), NOTHING, past({ id: 'later' })],
  ['forgets an earlier guest with that number', access(), NOTHING, past({ identity: 'BC:24:11:FF:FF:FF' })],
  ['ignores other guests and clusters', access(), NOTHING, past({ vmid: 104 }, { cluster: 'lab' })],
  ['passes a clone of somebody’s VM', access(), NOTHING, notes('VM 9 a cloned for eli by Bascule\nSSH keys of fay (GitHub f)')],
  ['passes a restored copy', access(), NOTHING, notes('CT 9 a as of Monday, restored for eli by Bascule')],
  ['passes the person’s own guest', access(), NOTHING, past({ person: 'dana' })],
  ['passes the second of two owners', access(), NOTHING, past({}, { person: 'dana' })],
  ['warns where the owner and somebody else get access', [access(), { ...access(), givenTo: 'eli' } as PlanChange], ELIS, past({})],
  ['passes an owner who lets somebody in', access(), NOTHING, past({}), askedBy('eli')],
])('the check whose-guest %s', (_name, ...row) => expectFindings(whoseGuestCheck, ...row));
