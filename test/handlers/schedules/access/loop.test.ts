import { expect, test } from 'vitest';
import { closeEndedAccess } from '../../../../handlers/schedules/access/loop.ts';
import type { ScheduleContext } from '../../../../src/core/commands/schedule.ts';
import { guestLock } from '../../../../src/core/plans/lock-names.ts';
import { formatStamp } from '../../../../src/core/plans/plan.ts';
import { SET_ASIDE_RECORDS, setAsideKey } from '../../../../src/core/store/set-aside.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { accessGranted, around, grantEntry, granted } from '../../../support/commands/fake-access.ts';
import { fourNodes, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { recalling } from '../../../support/commands/recalling.ts';
import { setAside } from '../../../support/commands/set-aside.ts';

const HOUR_MS = 3_600_000;

/** Alice's grant for CT 103 has run out a minute ago, and her account is still open. */
function openSite() {
  return {
    world: fourNodes(),
    access: accessGranted({ until: formatStamp(NOW - 60_000) }),
    memory: { since: NOW - 9 * HOUR_MS, seenUntil: NOW - HOUR_MS, guests: {} } as unknown,
    runs: [] as object[],
    isClockInDoubt: false,
    isGuestHidden: false,
    duringRead() {},
  };
}
type Site = ReturnType<typeof openSite>;

/** Runs one round of `access-ended`, and lists what it asks for. */
async function round(site: Site): Promise<string[]> {
  const asked: string[] = [];
  const context = planContext(site.world, around(site.access, { sees: (vmid) => vmid !== 103 || !site.isGuestHidden }));
  await closeEndedAccess('access-ended', {
    ...context,
    cluster: 'off',
    clock: { ...context.clock, check: { isInDoubt: () => site.isClockInDoubt } },
    nodes: {
      ...context.nodes,
      users(node: string, vmid: number) {
        site.duringRead();
        return context.nodes.users(node, vmid);
      },
    },
    recall: recalling(() => site.memory),
    remember: (memory: unknown) => Object.assign(site, { memory }),
    requests: async () => site.runs,
    endedRequests: async () => [],
    runs: () => true,
    showAlerts() {},
    async requestCommand(command: string, { person, vmid, account }: Record<string, string>) {
      asked.push(`${command} ${person} ${vmid}${account ? ` account:${account}` : ''}`);
      return { request: { id: 'r-2' } };
    },
  } as unknown as ScheduleContext);
  return asked;
}

const LOCKS = ['ssh revoke alice 103 account:keep'];
const FORGETS = ['ssh revoke alice 103'];

const starts = (action: string, vmid: number) => (site: Site) =>
  site.runs.push({ action, state: 'running', plan: { locks: [guestLock('off', vmid)], steps: [] } });
const whileRead = (happens: (site: Site) => unknown) => (site: Site) =>
  Object.assign(site, { duringRead: () => happens(site) });
const extendsInStore = ({ access }: Site) => Object.assign(access, { kept: [grantEntry(granted())] });
const grantsToBob = ({ access }: Site) => access.kept.push(grantEntry(granted({ person: 'bob', user: 'bob-hub' })));
const leavesList = ({ world }: Site) =>
  Object.assign(world, { guests: world.guests.filter(({ vmid }) => vmid !== 103) });
function waitsForRestore(site: Site): void {
  const value = setAside({ isNumberHeld: true });
  site.access.kept.push({ shelf: SET_ASIDE_RECORDS, key: setAsideKey(value), value, run: 'r-0', at: NOW });
  leavesList(site);
}

// biome-ignore format: this is a table
test.each<[string, (site: Site) => unknown, string[]]>([
  ['has its account locked', () => {}, LOCKS],
  ['stays by a clock in doubt', (site) => Object.assign(site, { isClockInDoubt: true }), []],
  ['waits for a run that changes the access to its guest', starts('ssh.grant', 103), []],
  ['waits for no other run on its guest', starts('ct.snapshot', 103), LOCKS],
  ['waits for such a run that begins while the guest is read', whileRead(starts('ssh.grant', 103)), []],
  ['waits for none that begins on another guest', whileRead(starts('ssh.grant', 117)), LOCKS],
  ['stays if it is extended while the guest is read', whileRead(extendsInStore), []],
  ['waits if somebody else gets access while the guest is read', whileRead(grantsToBob), []],
  ['loses its record if its guest was destroyed', leavesList, FORGETS],
  ['keeps its record if the token only cannot see its guest', (site) => Object.assign(site, { isGuestHidden: true }), []],
  ['keeps its record while its guest waits for a restore', waitsForRestore, []],
])('a grant that has run out %s', async (_name, happens, expected) => {
  const site = openSite();
  happens(site);
  expect(await round(site)).toEqual(expected);
});

test('an end that was put off by a clock in doubt is made up for', async () => {
  const site = { ...openSite(), isClockInDoubt: true };
  await round(site);
  site.isClockInDoubt = false;
  expect(await round(site)).toEqual(LOCKS);
});

test('a clock in doubt does not set the time before which ended accounts are spared', async () => {
  const site = { ...openSite(), isClockInDoubt: true, memory: undefined };
  await round(site);
  expect(site.memory).toBeUndefined();
});
